/* The pattern of a runbook's input: a POSIX extended regular expression that the whole value must
 * match. Forms with which regcomp(3) needs exponential time or memory are refused. */
#ifndef CONFIG_INPUT_PATTERN_H
#define CONFIG_INPUT_PATTERN_H

/* NULL, or what is wrong with the pattern and how to mend it. */
const char *input_pattern_mistake(const char *pattern);

/* For a pattern without a mistake: NULL, or in which way it doesn't mean what it seems to mean, and
 * how to mend it. */
const char *input_pattern_doubt(const char *pattern);

/* False also for a pattern with a mistake. */
bool input_pattern_matches(const char *pattern, const char *value);

#endif
