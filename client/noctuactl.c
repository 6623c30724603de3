/* noctuactl: one command, one answer. */
#include "commands.h"
#include "net/pem.h"

int main(int argc, char **argv) {
    static struct options options;
    const struct client_command *command;
    streams_prepare();
    pem_never_ask();
    enum exit_code status = client_parse(argc, argv, &options, &command);
    return streams_finish(status != EXIT_DONE ? (int)status : command->run(&options));
}
