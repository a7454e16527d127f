package io.github.kafkatxn.spring;

import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatNoException;

import org.junit.jupiter.api.Test;

class SpringBootVersionCheckTest {
    @Test
    void onlyVersionsBeforeSpringBoot4FailTheStart() {
        assertThatIllegalStateException()
                .isThrownBy(() -> SpringBootVersionCheck.check("3.5.6"))
                .withMessageContaining("needs Spring Boot 4, but the application uses 3.5.6");
        assertThatNoException().isThrownBy(() -> SpringBootVersionCheck.check("4.0.0"));
    }
}
