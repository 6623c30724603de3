/* Long expected texts, kept in files that `make golden` rewrites.
 *
 *     assert_text_equal(summary, golden(1));
 *
 * The texts of FOLDER/test_NAME.c are in FOLDER/golden/NAME.txt. Each follows a line with the
 * calling function's name and the number, such as "== test_no_quorum 1".
 *
 * Use a golden text for wording that may change freely. If a few words state the rule that the
 * test is about, write them into the test, because no command should be able to change a rule. */
#ifndef TEST_GOLDEN_H
#define TEST_GOLDEN_H

/* Returns the expected text, which must be handed to assert_text_equal. */
#define golden(number) golden_find(__FILE__, __func__, number)

/* Fails and shows the difference, unless the texts are equal. `expected` is a golden text or any
 * other string. `actual` may be NULL, which always fails. */
#define assert_text_equal(actual, expected) golden_compare(actual, expected, __FILE__, __LINE__)

const char *golden_find(const char *source, const char *function, unsigned number);
void golden_compare(const char *actual, const char *expected, const char *source, int line);

/* For the runner, once all of a program's tests have run and passed. Returns false if the file has
 * a text that no test compared, or if a test needed another text than the file's.
 *
 * With REWRITE_GOLDEN=1 in the environment, tests go on after a difference, and this function
 * writes the file. It still returns false then, so that the variable can't make a failing program
 * pass. */
bool golden_finish(void);

#endif
