package io.github.kafkatxn.internal.admin;

import java.util.Map;
import java.util.Set;

/**
 * The settings of a group, as a broker has reported them.
 *
 * @param values without the settings for which the broker reports no value
 * @param chosen the names of the settings that are set for this group. The others have the defaults of the brokers
 */
public record GroupConfig(String groupId, Map<String, String> values, Set<String> chosen) {}
