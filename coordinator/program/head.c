/* Reads the first bytes of a program as Linux and env(1) read them, to find out what starting the
 * program needs. These functions do no I/O. In any doubtful case, they assume that the program
 * would start.
 *
 * Source: execve(2), elf(5), and the manual of GNU coreutils, "env invocation". */
#include "program_private.h"

#include <assert.h>
#include <elf.h>
#include <link.h>
#include <string.h>

#include "base/shell_words.h"
#include "base/text.h"

#define LINE_SIZE 256 /* the most bytes of a script's "#!" line that Linux reads */

static bool begins_with(const void *bytes, size_t size_bytes, const char *mark) {
    return size_bytes >= strlen(mark) && memcmp(bytes, mark, strlen(mark)) == 0;
}

/* Parses the arguments of a script's first line "#!/usr/bin/env -S ...", to find the command that
 * env would run and the PATH that it would search. Gives up, and leaves ret->env_command empty, if
 * the arguments have a $variable, an escape, a comment, or any option other than -i. */
static void read_split_arguments(char *text, struct program_head *ret) {
    char *words[LINE_SIZE / 2];
    size_t count = 0;
    if (strpbrk(text, "$\\#") != NULL ||
        !shell_words_split(text, words, ARRAY_LENGTH(words), &count)) {
        return;
    }
    for (size_t i = 0; i < count; i++) {
        if (text_equal(words[i], "-i")) {
            (void)TEXT_COPY(ret->search_path, PROGRAM_DEFAULT_PATH);
        } else if (words[i][0] == '-') {
            return;
        } else if (text_starts_with(words[i], "PATH=")) {
            (void)TEXT_COPY(ret->search_path, words[i] + strlen("PATH="));
        } else if (strchr(words[i], '=') == NULL) {
            (void)TEXT_COPY(ret->env_command, words[i]);
            return;
        }
    }
}

/* Parses what follows "#!/usr/bin/env", which Linux passes to env as a single argument. Returns
 * NULL, or the reason why the script can't start. */
static const char *read_env_argument(char *text, struct program_head *ret) {
    if (text_starts_with(text, "-S")) {
        read_split_arguments(text + strlen("-S"), ret);
    } else if (text_starts_with(text, "--split-string=")) {
        read_split_arguments(text + strlen("--split-string="), ret);
    } else if (text[0] == '\0') {
        return "its first line names no interpreter after env: write one, as in #!/usr/bin/env sh";
    } else if (text[0] != '-' && strpbrk(text, " \t") != NULL) {
        return "env takes the rest of its first line for one name: write #!/usr/bin/env -S";
    } else if (text[0] != '-') {
        (void)TEXT_COPY(ret->env_command, text);
    }
    return NULL;
}

static const char *read_script(const char *bytes, size_t size_bytes, struct program_head *ret) {
    assert(begins_with(bytes, size_bytes, "#!"));
    char line[LINE_SIZE] = "";
    memcpy(line, bytes, size_bytes < sizeof line ? size_bytes : sizeof line - 1);
    size_t length = strcspn(line, "\n");
    bool is_cut = length == sizeof line - 1;
    if (memchr(line, '\r', length) != NULL) {
        return "it has Windows line ends (CRLF): convert it with dos2unix";
    }
    while (line[length - 1] == ' ' || line[length - 1] == '\t') {
        length--;
    }
    line[length] = '\0';
    char *name = line + 2 + strspn(line + 2, " \t");
    char *end = name + strcspn(name, " \t");
    char *argument = end + strspn(end, " \t");
    *end = '\0';
    if (name[0] == '\0') {
        return "its first line names no interpreter: write one, as in #!/bin/sh";
    }
    (void)TEXT_COPY(ret->interpreter, name);
    const char *slash = strrchr(name, '/');
    return slash != NULL && text_equal(slash, "/env") && !is_cut ? read_env_argument(argument, ret)
                                                                 : NULL;
}

/* Returns whether `machine` is the 32-bit predecessor of the 64-bit architecture `own_machine`
 * (both are ELF machine numbers), so that this processor may be able to run its programs. */
static bool is_predecessor(uint16_t machine, uint16_t own_machine) {
    return (own_machine == EM_X86_64 && machine == EM_386) ||
           (own_machine == EM_AARCH64 && machine == EM_ARM);
}

static void find_loader(const char *bytes, size_t size_bytes, const ElfW(Ehdr) * header,
                        struct program_head *ret) {
    ElfW(Phdr) part;
    uint64_t at = header->e_phoff;
    for (uint32_t i = 0; i < header->e_phnum && at < size_bytes && size_bytes - at >= sizeof part;
         i++, at += sizeof part) {
        memcpy(&part, bytes + at, sizeof part);
        if (part.p_type == PT_INTERP && part.p_offset < size_bytes &&
            memchr(bytes + part.p_offset, '\0', size_bytes - part.p_offset) != NULL) {
            (void)TEXT_COPY(ret->loader, bytes + part.p_offset);
        }
    }
}

static const char *read_binary(const char *bytes, size_t size_bytes, uint16_t own_machine,
                               struct program_head *ret) {
    ElfW(Ehdr) header;
    if (size_bytes < sizeof header) {
        return "it is cut short: copy it again";
    }
    memcpy(&header, bytes, sizeof header);
    if (header.e_machine != own_machine) {
        return own_machine == EM_NONE || is_predecessor(header.e_machine, own_machine)
                   ? NULL
                   : "it was built for another processor: install the build for this machine "
                     "(uname -m)";
    }
    if (header.e_type != ET_EXEC && header.e_type != ET_DYN) {
        return "it is an object file or a core dump: install the linked program";
    }
    find_loader(bytes, size_bytes, &header, ret);
    return NULL;
}

uint16_t head_machine(const char *bytes, size_t size_bytes) {
    ElfW(Ehdr) header = {.e_machine = EM_NONE};
    if (size_bytes >= sizeof header && begins_with(bytes, size_bytes, ELFMAG)) {
        memcpy(&header, bytes, sizeof header);
    }
    return header.e_machine;
}

const char *head_read(const char *bytes, size_t size_bytes, uint16_t own_machine,
                      struct program_head *ret) {
    memset(ret, 0, sizeof *ret);
    if (begins_with(bytes, size_bytes, "#!")) {
        return read_script(bytes, size_bytes, ret);
    }
    if (begins_with(bytes, size_bytes, ELFMAG)) {
        return read_binary(bytes, size_bytes, own_machine, ret);
    }
    if (size_bytes == 0) {
        return "it is empty: copy it again";
    }
    if (begins_with(bytes, size_bytes, "\xef\xbb\xbf") ||
        begins_with(bytes, size_bytes, "\xff\xfe") || begins_with(bytes, size_bytes, "\xfe\xff")) {
        return "it begins with a byte order mark: save it as UTF-8 without one";
    }
    return memchr(bytes, '\0', size_bytes) != NULL
               ? "it is neither a script nor a program for Linux: install the build for Linux"
               : "it doesn't begin with #!: name an interpreter in its first line, as in #!/bin/sh";
}
