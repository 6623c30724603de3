/* noctuactl: one command, one answer. */
#include "cli/settings.h"
#include "commands/commands.h"
#include "net/pem.h"

int main(int argc, char **argv) {
    static struct options options;
    static struct settings settings;
    streams_prepare();
    pem_never_ask();
    enum exit_code status = client_parse(argc, argv, &options);
    if (status != EXIT_DONE) {
        return streams_finish((int)status);
    }
    settings_find(&options, &settings);
    return streams_finish(options.command->run(&options));
}
