package quickstart.service;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PropertiesFileTest {
    @ParameterizedTest
    @CsvSource({"UTF-8, false", "UTF-8, true", "UTF-16LE, true", "UTF-16BE, true"})
    void eachEncodingGivesTheSameValues(Charset encoding, boolean byteOrderMark, @TempDir Path folder)
            throws IOException {
        String text = (byteOrderMark ? "\ufeff" : "") + "bootstrap.servers=kafka:9092 \r\n# café\r\nclient.rack=Zürich";
        Path file = Files.write(folder.resolve("service.properties"), text.getBytes(encoding));

        assertEquals(Map.of("bootstrap.servers", "kafka:9092", "client.rack", "Zürich"), PropertiesFile.read(file));
    }

    @ParameterizedTest
    @CsvSource({"windows-1252", "UTF-16LE"})
    void anotherEncodingIsRefused(Charset encoding, @TempDir Path folder) throws IOException {
        Path file = Files.writeString(folder.resolve("service.properties"), "bootstrap.servers=a:1\nb=5 €", encoding);

        var refusal = assertThrows(IOException.class, () -> PropertiesFile.read(file));

        assertEquals(file + " is not a text file in UTF-8. Save it as UTF-8.", refusal.getMessage());
    }
}
