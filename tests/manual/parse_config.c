/* Parses a noctuad.yaml as noctuad does. Unlike `noctuad --check-config`, it reads no certificates
 * and looks up no names. Exit status 0: the file is valid. */
#include <stdio.h>

#include "config/config.h"

int main(int argc, char **argv) {
    static struct node_config config;
    static struct spec_findings findings;
    if (argc != 2) {
        (void)fputs("usage: parse-config FILE\n", stderr);
        return 2;
    }
    enum error_code code = config_read_file(argv[1], &config, &findings);
    struct buffer text;
    buffer_init(&text, 0);
    findings_format(&findings, &text);
    (void)fputs(text.data == NULL ? "" : text.data, stderr);
    buffer_finish(&text);
    return code == ERROR_OK ? 0 : 2;
}
