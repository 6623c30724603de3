/* Parses its arguments as noctuactl does, and runs no command. Exit status 0: noctuactl would take
 * this command line. */
#include "commands/commands.h"

int main(int argc, char **argv) {
    static struct options options;
    return (int)client_parse(argc, argv, &options);
}
