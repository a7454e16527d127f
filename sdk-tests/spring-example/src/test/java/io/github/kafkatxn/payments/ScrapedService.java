package io.github.kafkatxn.payments;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.concurrent.Callable;

/** A running example service, as an operator sees it. */
record ScrapedService(Callable<String> meters, Runnable pause, Runnable resume, AutoCloseable end) {
    private static final HttpClient HTTP = HttpClient.newHttpClient();

    static Callable<String> at(Object port, String path) {
        var request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                .build();
        return () -> HTTP.send(request, BodyHandlers.ofString()).body();
    }
}
