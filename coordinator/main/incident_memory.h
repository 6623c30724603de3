/* Keeps open incidents beyond this process, and beyond this leader. */
#ifndef MAIN_INCIDENT_MEMORY_H
#define MAIN_INCIDENT_MEMORY_H

#include "notify/pager.h"
#include "node.h"

struct incident_memory {
    struct buffer saved, shared; /* the last texts */
    uint64_t shared_ms;
    bool fails;                 /* the last write */
    struct incident_list heard; /* the leader's */
    uint64_t heard_from;        /* its id; 0: nobody */
    uint64_t heard_ms;
};

/* Inherits what the last process left open. False: that was of a version which kept no list. */
bool node_recall_incidents(struct noctuad *node);
void node_hear_incidents(struct noctuad *node, uint64_t from, const uint8_t *bytes,
                         size_t size_bytes);
/* Inherits the incidents of a leader whose office has ended. */
void node_inherit_incidents(struct noctuad *node, const struct facts *facts);
enum leaders_word { LEADER_IS_SILENT, LEADER_SAYS_OPEN, LEADER_SAYS_OVER };
enum leaders_word node_leaders_word(const struct noctuad *node, const struct incident_key *key,
                                    uint64_t now_ms);
/* Saves the open incidents; a leader also sends them to the other nodes. */
void node_keep_incidents(struct noctuad *node, const struct facts *facts);
void node_forget_incidents(struct noctuad *node);

#endif
