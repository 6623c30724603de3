/* Keeps the names of members that have split horizons, and which name has answered (see
 * mongo/address_book.h). */
#include "mongo/address_book.h"

#include <string.h>
#include <strings.h>

/* NONE_INDEX: the entry doesn't have the name. */
static uint32_t side_of(const struct address_entry *entry, const char *name) {
    for (uint32_t side = 0; name[0] != '\0' && side < ADDRESS_SIDE_COUNT; side++) {
        if (strcasecmp(entry->names[side], name) == 0) {
            return side;
        }
    }
    return NONE_INDEX;
}

static bool shares_a_name(const struct address_entry *entry,
                          const struct mongo_config_member *member) {
    for (uint32_t side = 0; side < ADDRESS_SIDE_COUNT; side++) {
        if (mongo_member_has_name(member, entry->names[side])) {
            return true;
        }
    }
    return false;
}

/* A full book forgets its oldest entry. */
static void put_first(struct address_book *book, const struct mongo_config_member *member,
                      struct address_choice choice) {
    struct address_entry *first = &book->entries[0];
    if (member->horizons[0][0] == '\0') {
        return;
    }
    book->count += book->count < ADDRESS_BOOK_MAX;
    memmove(first + 1, first, (book->count - 1) * sizeof *first);
    memcpy(first->names[0], member->host, sizeof member->host);
    memcpy(first->names + 1, member->horizons, sizeof member->horizons);
    first->choice = choice;
}

void address_book_learn(struct address_book *book, const struct mongo_config *config) {
    for (uint32_t m = 0; m < config->member_count; m++) {
        const struct mongo_config_member *member = &config->members[m];
        struct address_choice choice = {.is_made = false};
        uint32_t kept = 0;
        for (uint32_t i = 0; i < book->count; i++) {
            if (side_of(&book->entries[i], member->host) == 0) {
                choice = book->entries[i].choice;
            } else if (!shares_a_name(&book->entries[i], member)) {
                book->entries[kept++] = book->entries[i];
            }
        }
        book->count = kept;
        put_first(book, member, choice);
    }
}

void address_book_add(struct address_book *book, const struct mongo_config_member *member) {
    for (uint32_t i = 0; i < book->count; i++) {
        if (shares_a_name(&book->entries[i], member)) {
            return;
        }
    }
    put_first(book, member, (struct address_choice){.is_made = false});
}

const struct address_entry *address_book_find(const struct address_book *book, const char *name) {
    for (uint32_t i = 0; i < book->count; i++) {
        if (side_of(&book->entries[i], name) != NONE_INDEX) {
            return &book->entries[i];
        }
    }
    return NULL;
}

void address_book_choose(struct address_book *book, const char *name) {
    const struct address_entry *entry = address_book_find(book, name);
    if (entry != NULL) {
        book->choice = (struct address_choice){.is_made = true, .side = side_of(entry, name)};
        book->entries[entry - book->entries].choice = book->choice;
    }
}

const char *address_book_host(const struct address_book *book, const char *name) {
    const struct address_entry *entry = address_book_find(book, name);
    return entry == NULL ? name : entry->names[0];
}

const char *address_book_address(const struct address_book *book, const char *name) {
    const struct address_entry *entry = address_book_find(book, name);
    if (entry == NULL) {
        return name;
    }
    const char *address = entry->names[(entry->choice.is_made ? entry->choice : book->choice).side];
    return address[0] == '\0' ? entry->names[0] : address;
}
