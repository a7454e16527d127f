package io.github.kafkatxn.soak;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("exhaustive") // Only that level builds this module.
class GroupInputsTest {
    @Test
    void eachInstanceOfADeploymentCanHaveAnInput() {
        assertThat(Deployment.MAX_INSTANCES).isLessThanOrEqualTo(SoakSetup.PARTITIONS);
        assertThat(new GroupInputs(3, List.of(1, 1, 1), true).reachEachInstance())
                .isTrue();
    }

    @Test
    void aSettledGroupCanHaveAnInstanceWithoutAnInput() {
        GroupInputs group = new GroupInputs(3, List.of(2, 0, 1), true);

        assertThat(group.areSettled()).isTrue();
        assertThat(group.reachEachInstance()).isFalse();
        assertThat(group.least()).isZero();
    }

    @Test
    void anInstanceOutsideTheGroupHasNoInput() {
        GroupInputs group = new GroupInputs(3, List.of(2, 1), true);

        assertThat(group.areSettled()).isFalse();
        assertThat(group.least()).isZero();
    }

    @Test
    void aGroupIsNotSettledInARebalanceOrBetweenItsRounds() {
        assertThat(new GroupInputs(2, List.of(2, 1), false).areSettled()).isFalse();
        assertThat(new GroupInputs(2, List.of(2, 0), true).areSettled()).isFalse();
    }
}
