/* At which address this node reaches a member that has several names. Pure.
 *
 * A member's `host` in the config is its identity: reports, steps and configs use no other name.
 * With split horizons the member has further names, for clients outside the members' network, and
 * each node may reach another one. The watcher asks a silent member under all its names, and notes
 * which name answers. The driver dials by a copy of the watcher's book.
 *
 * A member without horizons is not in the book: its host is its address. A zeroed book is empty. */
#ifndef MONGO_ADDRESS_BOOK_H
#define MONGO_ADDRESS_BOOK_H

#include "mongo/reply.h"

/* The members of a config, and those that a forced config has left out. */
#define ADDRESS_BOOK_MAX (MONGO_SET_MEMBER_MAX + MONGO_MEMBER_MAX)
#define ADDRESS_SIDE_COUNT (1 + MONGO_HORIZON_MAX)

struct address_choice {
    bool is_made;
    uint32_t side; /* an index in `names` */
};

struct address_entry {
    /* The host, then the horizons; "": none. All members of a set have the same horizons. */
    char names[ADDRESS_SIDE_COUNT][MONGO_HOST_SIZE];
    struct address_choice choice; /* the name that answered last */
};

struct address_book {
    /* The latest choice for any member; used for members that never answered. */
    struct address_choice choice;
    uint32_t count;
    struct address_entry entries[ADDRESS_BOOK_MAX]; /* newest first; no name stands in two */
};

/* The names of the newest config replace whatever contradicts them. */
void address_book_learn(struct address_book *book, const struct mongo_config *config);
/* Adds a member from an older source, unless the book has one of the member's names. */
void address_book_add(struct address_book *book, const struct mongo_config_member *member);
/* Notes that a member has answered under this name, so that the name is dialed from now on. */
void address_book_choose(struct address_book *book, const char *name);

/* The member that has this name; NULL: none. */
const struct address_entry *address_book_find(const struct address_book *book, const char *name);
/* The host of the member that has this name, and the address to dial. Both return `name` itself if
 * the book doesn't have it. */
const char *address_book_host(const struct address_book *book, const char *name);
const char *address_book_address(const struct address_book *book, const char *name);

#endif
