/* Credentials in text: replies of the local services and of STS, the shared files. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "test.h"
#include "base/buffer.h"
#include "base/text.h"
#include "aws/credential.h"

#define JSON(id, secret, token, end)                                                               \
    "{\"Code\":\"Success\",\"AccessKeyId\":\"" id "\",\"SecretAccessKey\":\"" secret               \
    "\",\"Token\":\"" token "\",\"Expiration\":\"" end "\"}"
#define STS(action, inner)                                                                         \
    "<" action "Response xmlns=\"https://sts.amazonaws.com/doc/2011-06-15/\"><" action "Result>"   \
    "<Credentials>" inner "</Credentials></" action "Result></" action "Response>"
#define STS_KEYS                                                                                   \
    "<AccessKeyId>ASIA1</AccessKeyId><SecretAccessKey>s/+</SecretAccessKey>"                       \
    "<SessionToken>t==</SessionToken><Expiration>2026-11-23T21:03:05Z</Expiration>"
#define END "2026-11-23T21:03:05Z"
#define END_MS UINT64_C(1795467785000)

static enum error_code read_json(const char *text, struct credential *credential) {
    return credential_read_json(text, strlen(text), credential, NULL);
}

static enum error_code read_sts(const char *text, struct credential *credential) {
    return credential_read_sts(text, strlen(text), credential, NULL);
}

TEST(test_json) {
    struct credential c;
    assert_int_equal(read_json(JSON("ASIA1", "s/+", "t==", END), &c), ERROR_OK);
    assert_string_equal(c.keys.access_key_id, "ASIA1");
    assert_string_equal(c.keys.secret_access_key, "s/+");
    assert_string_equal(c.keys.session_token, "t==");
    assert_true(c.expires);
    assert_int_equal(c.expires_wall_ms, END_MS);
    assert_int_equal(read_json("{\"AccessKeyId\":\"a\",\"SecretAccessKey\":\"b\"}", &c), ERROR_OK);
    assert_false(c.expires);
    static const struct {
        const char *text;
        enum error_code code;
    } wrong[] = {
        {"", ERROR_PROTOCOL},
        {"[]", ERROR_PROTOCOL},
        {"{", ERROR_PROTOCOL},
        {"{}", ERROR_PROTOCOL},
        {"{\"Code\":\"Failed\"}", ERROR_UNAVAILABLE},
        {"{\"AccessKeyId\":1,\"SecretAccessKey\":\"b\"}", ERROR_PROTOCOL},
        {"{\"AccessKeyId\":\"\",\"SecretAccessKey\":\"b\"}", ERROR_PROTOCOL},
        {"{\"AccessKeyId\":\"a\",\"AccessKeyId\":\"a\",\"SecretAccessKey\":\"b\"}", ERROR_PROTOCOL},
        {JSON("a", "b", "c", "soon"), ERROR_PROTOCOL},
        {JSON("a", "b", "c\\r\\nX-Evil: 1", END), ERROR_PROTOCOL},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(wrong); i++) {
        struct credential untouched = {.expires_wall_ms = 7};
        assert_int_equal(read_json(wrong[i].text, &untouched), wrong[i].code);
        assert_int_equal(untouched.expires_wall_ms, 7);
    }
}

TEST(test_token_at_the_limit_and_beyond) {
    for (int extra = 0; extra <= 1; extra++) {
        struct buffer text;
        struct credential c;
        buffer_init(&text, 0);
        buffer_append_text(&text, "{\"AccessKeyId\":\"a\",\"SecretAccessKey\":\"b\",\"Token\":\"");
        for (int i = 0; i < AWS_TOKEN_SIZE - 1 + extra; i++) {
            buffer_append_text(&text, "t");
        }
        buffer_append_text(&text, "\"}");
        assert_int_equal(read_json(text.data, &c), extra == 0 ? ERROR_OK : ERROR_LIMIT);
        buffer_finish(&text);
    }
}

TEST(test_sts) {
    struct credential c;
    assert_int_equal(read_sts(STS("AssumeRole", STS_KEYS), &c), ERROR_OK);
    assert_string_equal(c.keys.session_token, "t==");
    assert_int_equal(c.expires_wall_ms, END_MS);
    assert_int_equal(read_sts(STS("AssumeRoleWithWebIdentity", STS_KEYS), &c), ERROR_OK);
    static const char *const wrong[] = {
        "",
        "<a/>",
        STS("AssumeRole", ""),
        STS("Other", STS_KEYS),
        STS("AssumeRole", "<AccessKeyId>a</AccessKeyId>"),
        "<AssumeRoleResponse><AssumeRoleResult/></AssumeRoleResponse>",
    };
    for (size_t i = 0; i < ARRAY_LENGTH(wrong); i++) {
        assert_int_equal(read_sts(wrong[i], &c), ERROR_PROTOCOL);
    }
}

static struct aws_profile profile;
static struct error error;

static enum error_code read_file(enum aws_profile_file file, const char *name, const char *text) {
    return aws_profile_read(text, strlen(text), file, "file", name, &profile, &error);
}

static int set_up(void **state) {
    (void)state;
    memset(&profile, 0, sizeof profile);
    memset(&error, 0, sizeof error);
    return 0;
}

TEST(test_credentials_file, set_up) {
    static const char text[] = "# comment\n; comment\n\n[default]\n"
                               "aws_access_key_id = AKIA0\naws_secret_access_key=zero\r\n"
                               "[other]\naws_access_key_id\t=\tAKIA1 \n"
                               "aws_secret_access_key = a=b/c+d==\naws_session_token = t\n"
                               "unknown_key = x\naws_access_key_id = again\n"
                               "[ spaced ]\naws_access_key_id = AKIA2";
    assert_int_equal(read_file(AWS_PROFILE_CREDENTIALS, "other", text), ERROR_OK);
    assert_true(profile.found);
    assert_string_equal(profile.keys[AWS_PROFILE_CREDENTIALS].access_key_id, "AKIA1");
    assert_string_equal(profile.keys[AWS_PROFILE_CREDENTIALS].secret_access_key, "a=b/c+d==");
    assert_string_equal(profile.keys[AWS_PROFILE_CREDENTIALS].session_token, "t");
    set_up(NULL);
    assert_int_equal(read_file(AWS_PROFILE_CREDENTIALS, "default", text), ERROR_OK);
    assert_string_equal(profile.keys[AWS_PROFILE_CREDENTIALS].secret_access_key, "zero");
    set_up(NULL);
    assert_int_equal(read_file(AWS_PROFILE_CREDENTIALS, "spaced", text), ERROR_OK);
    assert_string_equal(profile.keys[AWS_PROFILE_CREDENTIALS].access_key_id, "AKIA2");
    set_up(NULL);
    assert_int_equal(read_file(AWS_PROFILE_CREDENTIALS, "none", text), ERROR_OK);
    assert_false(profile.found);
}

TEST(test_config_file, set_up) {
    static const char text[] =
        "[default]\nregion = eu-west-1\n[profile dns]\nrole_arn = arn:aws:iam::1:role/x\n"
        "source_profile = base\nexternal_id = e\ns3 =\n  region = nested\n\tsource_profile = no\n"
        "region = us-west-2\n[dns]\nrole_arn = wrong\n[sso-session dns]\nregion = wrong\n"
        "[profile p]\ncredential_process = /bin/x --long\n[profile s]\nsso_start_url = https://x\n";
    assert_int_equal(read_file(AWS_PROFILE_CONFIG, "dns", text), ERROR_OK);
    assert_string_equal(profile.role_arn, "arn:aws:iam::1:role/x");
    assert_string_equal(profile.source_profile, "base");
    assert_string_equal(profile.external_id, "e");
    assert_string_equal(profile.region, "us-west-2");
    set_up(NULL);
    assert_int_equal(read_file(AWS_PROFILE_CONFIG, "default", text), ERROR_OK);
    assert_string_equal(profile.region, "eu-west-1");
    set_up(NULL);
    assert_int_equal(read_file(AWS_PROFILE_CONFIG, "p", text), ERROR_OK);
    assert_true(profile.credential_process[0] != '\0');
    set_up(NULL);
    assert_int_equal(read_file(AWS_PROFILE_CONFIG, "s", text), ERROR_OK);
    assert_true(profile.sso_session[0] != '\0');
}

TEST(test_the_credentials_file_wins, set_up) {
    assert_int_equal(read_file(AWS_PROFILE_CREDENTIALS, "default",
                               "[default]\naws_access_key_id = first\nrole_arn = one\n"),
                     ERROR_OK);
    assert_int_equal(read_file(AWS_PROFILE_CONFIG, "default",
                               "[default]\naws_access_key_id = second\nrole_arn = two\n"
                               "region = us-east-1\n"),
                     ERROR_OK);
    assert_string_equal(profile.keys[AWS_PROFILE_CREDENTIALS].access_key_id, "first");
    assert_string_equal(profile.keys[AWS_PROFILE_CONFIG].access_key_id, "second");
    assert_string_equal(profile.role_arn, "one");
    assert_string_equal(profile.region, "us-east-1");
}

/* Forms that botocore takes for something else, and that can only mean one thing. Those that it
 * reads itself are in test_aws_files.py, beside what it reads. */
TEST(test_what_was_meant, set_up) {
    static const char *const texts[] = {
        "[default]\naws_access_key_id = AKIA1 # of noctua\naws_secret_access_key = s/+= ; new\n",
        "[default]\naws_access_key_id = \"AKIA1\"\naws_secret_access_key = 's/+='\n",
        "[ default ]\naws_access_key_id = AKIA1\naws_secret_access_key = s/+=\n",
        "[default]\naws_access_key_id = AKIA1\n  aws_secret_access_key = s/+=\n",
        "[default]\noutput = json\n\taws_access_key_id = AKIA1\n\taws_secret_access_key = s/+=\n",
        "[default]\naws_access_key_id = AKIA1\n  output = json\naws_secret_access_key = s/+=\n"
        "  [x]\naws_access_key_id = X\n",
        "[default]\naws_access_key_id = AKIA1\naws_secret_access_key = s/+=\n"
        "aws_access_key_id = again\n[default]\naws_secret_access_key = again\n",
    };
    for (size_t i = 0; i < ARRAY_LENGTH(texts); i++) {
        for (int file = 0; file < AWS_PROFILE_FILE_COUNT; file++) {
            set_up(NULL);
            assert_int_equal(read_file((enum aws_profile_file)file, "default", texts[i]), ERROR_OK);
            assert_string_equal(profile.keys[file].access_key_id, "AKIA1");
            assert_string_equal(profile.keys[file].secret_access_key, "s/+=");
        }
    }
}

TEST(test_what_nobody_can_mean, set_up) {
    static const struct {
        const char *text, *words;
    } table[] = {
        {"aws_access_key_id = A\n", "file:1: a setting before the first section"},
        {"[default]\naws_access_key_id = AKIA 1\n", "file:2: aws_access_key_id has a blank"},
        {"[default]\naws_access_key_id = A\xe2\x80\x8b\n", "a zero-width space (U+200B)"},
        {"[default]\nregion\u00a0= x\n", "file:2: a no-break space (U+00A0): type a plain blank"},
        {"[default]\nregion\u200b = x\n", "file:2: a zero-width space (U+200B)"},
        {"# a\u00a0b\n[profile\u00a0default]\n", "file:2: a no-break space (U+00A0)"},
        {"[default]\nregion = \u201cx\u201d\n", "file:2: region has a curly quote (U+201C)"},
        {"[default]\n\naws_access_key_id =\n    AKIA1\n", "file:4: indented further than"},
        {"[default]\naws_secret_access_key = abc\n   def\n", "file:3: indented further than"},
        {"[default]\naws_session_token = abc\n   def==\n", "file:3: indented further than"},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(table); i++) {
        assert_int_equal(read_file(AWS_PROFILE_CREDENTIALS, "default", table[i].text),
                         ERROR_INVALID);
        assert_non_null(strstr(error.message, table[i].words));
        set_up(NULL);
    }
}

TEST(test_a_section_of_the_other_file, set_up) {
    assert_int_equal(read_file(AWS_PROFILE_CONFIG, "dns", "\n[dns]\nregion = x\n"), ERROR_OK);
    assert_false(profile.found);
    assert_string_equal(profile.shortfall[AWS_PROFILE_CONFIG], "file:2 needs to be [profile dns]");
    assert_int_equal(read_file(AWS_PROFILE_CREDENTIALS, "dns", "[profile dns]\nregion = x\n"),
                     ERROR_OK);
    assert_false(profile.found);
    assert_string_equal(profile.shortfall[AWS_PROFILE_CREDENTIALS], "file:1 needs to be [dns]");
    assert_int_equal(read_file(AWS_PROFILE_CREDENTIALS, "default", "[Default]\nregion = x\n"),
                     ERROR_OK);
    assert_string_equal(profile.shortfall[AWS_PROFILE_CREDENTIALS], "file:1 needs to be [default]");
    assert_int_equal(read_file(AWS_PROFILE_CONFIG, "dns", "[Profile dns]\nregion = x\n"), ERROR_OK);
    assert_string_equal(profile.shortfall[AWS_PROFILE_CONFIG], "file:1 needs to be [profile dns]");
}

TEST(test_file_errors_have_a_line, set_up) {
    assert_int_equal(read_file(AWS_PROFILE_CREDENTIALS, "a", "[a]\n\nnonsense\n"), ERROR_INVALID);
    assert_non_null(strstr(error.message, "file:3"));
    assert_int_equal(read_file(AWS_PROFILE_CREDENTIALS, "a", "[a\n"), ERROR_INVALID);
    assert_non_null(strstr(error.message, "file:1"));
    char text[1024] = "[a]\nrole_arn = ";
    memset(text + strlen(text), 'x', 300);
    assert_int_equal(read_file(AWS_PROFILE_CREDENTIALS, "a", text), ERROR_LIMIT);
    assert_non_null(strstr(error.message, "role_arn"));
    assert_null(strstr(error.message, "xxx"));
    assert_int_equal(
        aws_profile_read("[a]\nx\0=y", 8, AWS_PROFILE_CONFIG, "file", "a", &profile, &error),
        ERROR_INVALID);
    static char endless[AWS_TOKEN_SIZE + 200];
    memset(endless, 'k', sizeof endless - 1);
    assert_int_equal(read_file(AWS_PROFILE_CREDENTIALS, "a", endless), ERROR_INVALID);
}

TEST(test_process_output) {
    struct credential c;
    static const char good[] = "{\"Version\": 1, \"AccessKeyId\": \"A\", \"SecretAccessKey\": "
                               "\"S\", \"SessionToken\": \"T\", \"Expiration\": \"" END "\"}";
    assert_int_equal(credential_read_process(good, strlen(good), &c, NULL), ERROR_OK);
    assert_string_equal(c.keys.session_token, "T");
    assert_int_equal(c.expires_wall_ms, END_MS);
    static const char *const wrong[] = {
        "", "sh: not found", "{\"AccessKeyId\": \"A\", \"SecretAccessKey\": \"S\"}",
        "{\"Version\": 2, \"AccessKeyId\": \"A\", \"SecretAccessKey\": \"S\"}",
        "{\"Version\": 1, \"AccessKeyId\": \"A\"}"};
    for (size_t i = 0; i < ARRAY_LENGTH(wrong); i++) {
        assert_int_equal(credential_read_process(wrong[i], strlen(wrong[i]), &c, NULL),
                         ERROR_PROTOCOL);
    }
}

static void write_file(const char *path, const char *text) {
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    assert_true(fputs(text, file) >= 0);
    assert_int_equal(fclose(file), 0);
}

TEST(test_files_on_disk, set_up) {
    char directory[] = "/tmp/driver-test-XXXXXX", path[128], fifo[128];
    assert_non_null(mkdtemp(directory));
    (void)snprintf(path, sizeof path, "%s/credentials", directory);
    (void)snprintf(fifo, sizeof fifo, "%s/fifo", directory);
    setenv("HOME", directory, 1);
    setenv("AWS_SHARED_CREDENTIALS_FILE", "~/credentials", 1);
    unsetenv("AWS_CONFIG_FILE");
    assert_int_equal(aws_profile_load("default", &profile, &error), ERROR_OK);
    assert_false(profile.found);
    assert_non_null(strstr(profile.shortfall[AWS_PROFILE_CREDENTIALS], "/credentials is missing"));
    assert_non_null(strstr(profile.shortfall[AWS_PROFILE_CONFIG], "/.aws/config is missing"));
    write_file(path, "\xef\xbb\xbf[default]\r\naws_access_key_id = A\r\n");
    assert_int_equal(aws_profile_load("default", &profile, &error), ERROR_OK);
    assert_string_equal(profile.keys[AWS_PROFILE_CREDENTIALS].access_key_id, "A");
    setenv("AWS_SHARED_CREDENTIALS_FILE", "$HOME/credentials", 1);
    assert_int_equal(aws_profile_load("default", &profile, &error), ERROR_OK);
    assert_string_equal(profile.keys[AWS_PROFILE_CREDENTIALS].access_key_id, "A");
    write_file(path, "\xff\xfe[\0d\0");
    assert_int_equal(aws_profile_load("default", &profile, &error), ERROR_INVALID);
    assert_non_null(strstr(error.message, "/credentials:1"));
    /* What can't be opened as a file is none. */
    assert_int_equal(mkfifo(fifo, 0600), 0);
    const char *const no_files[] = {fifo, directory, "/dev/null/x"};
    for (size_t i = 0; i < ARRAY_LENGTH(no_files); i++) {
        setenv("AWS_SHARED_CREDENTIALS_FILE", no_files[i], 1);
        assert_int_equal(aws_profile_load("default", &profile, &error), ERROR_OK);
        assert_false(profile.found);
        assert_non_null(strstr(profile.shortfall[AWS_PROFILE_CREDENTIALS], no_files[i]));
    }
    unsetenv("AWS_SHARED_CREDENTIALS_FILE");
    assert_int_equal(unlink(path) | unlink(fifo) | rmdir(directory), 0);
}
