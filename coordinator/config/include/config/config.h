/* Reads the node's own file, noctuad.yaml. One table gives each key's type, range, default and
 * meaning, and says whether SIGHUP reloads the key. The same table parses and checks the file, and
 * prints the reference page. The whole file is checked before any value is used. */
#ifndef CONFIG_CONFIG_H
#define CONFIG_CONFIG_H

#include <stddef.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/error.h"
#include "base/log.h"
#include "config/findings.h"
#include "core/limits.h"

#define CONFIG_TEXT_MAX (64 * 1024)
#define CONFIG_PATH_SIZE 256
#define CONFIG_HOST_SIZE 256
#define CONFIG_URL_SIZE 512
#define CONFIG_CONTROL_MAX 16

/* "host:port", or "none": then the port is 0. IPv6 is written "[::1]:7600"; host is without the
 * brackets. Names are resolved when they are used, again at each reconnect. */
struct config_address {
    char host[CONFIG_HOST_SIZE];
    uint16_t port;
};

struct config_peer {
    char name[NAME_SIZE];
    struct config_address address;
};

/* What a node does when its data directory is empty. */
enum first_start { FIRST_START_MANUAL, FIRST_START_BOOTSTRAP, FIRST_START_JOIN };

struct node_config {
    char cluster[NAME_SIZE];
    char node[NAME_SIZE];
    char region[NAME_SIZE];
    struct config_peer peers[NODE_MAX]; /* sorted by name; includes this node */
    uint32_t peer_count;
    uint32_t self; /* the index of this node in peers */
    char data[CONFIG_PATH_SIZE];
    char tls[CONFIG_PATH_SIZE];
    char secrets[CONFIG_PATH_SIZE];
    char programs[CONFIG_PATH_SIZE];
    struct {
        struct config_address peer, api, http, public;
    } listen;
    struct {
        uint32_t heartbeat_ms, election_ms;
    } raft;
    struct config_address control[CONFIG_CONTROL_MAX];
    uint32_t control_count;
    struct {
        enum log_level level;
        enum log_format format;
    } log;
    /* Texts: "none", a URL, or a reference to a secret. */
    struct {
        char pagerduty[CONFIG_URL_SIZE], pagerduty_url[CONFIG_URL_SIZE], url[CONFIG_URL_SIZE];
        char slack[CONFIG_URL_SIZE];
        uint32_t no_quorum_ms, not_ready_ms, pause_forgotten_ms, primary_elsewhere_ms;
    } alarm;
    struct {
        char url[CONFIG_URL_SIZE];
        uint32_t every_ms;
    } heartbeat;
    struct {
        uint32_t every_ms;
        char name_server[64]; /* "zone", "none" or "IP:port" */
        bool rehearses;
    } inspect;
    uint32_t snapshot_threshold; /* entries */
    uint32_t http_max_connections;
    enum first_start first_start;
    bool programs_use_proxy;
};

/* Parses the text of a configuration file. `ret` is filled only if the result is ERROR_OK, and even
 * then `findings` may hold warnings. With ERROR_INVALID, `findings` holds the mistakes, sorted by
 * line. */
enum error_code config_parse(const char *text, size_t size_bytes, const char *file_name,
                             struct node_config *ret, struct spec_findings *findings);

/* Like config_parse, for a file of at most CONFIG_TEXT_MAX bytes. If the file can't be read, adds a
 * finding and returns ERROR_NOT_FOUND or ERROR_IO. */
enum error_code config_read_file(const char *path, struct node_config *ret,
                                 struct spec_findings *findings);

/* Whether a running node can switch from `now` to `next` without a restart. If it can't, *ret_key
 * names a changed key that needs the restart. `ret_key` may be NULL. */
bool config_can_reload(const struct node_config *now, const struct node_config *next,
                       const char **ret_key);

/* Whether the text begins with http:// or https://. */
bool config_is_url(const char *text);
/* Whether a request to this URL is safe from eavesdropping: the URL is https://, or http:// to this
 * machine. */
bool config_is_private_url(const char *text);

/* Whether a receiver of alarms is configured: PagerDuty, a webhook or Slack. */
bool config_has_alarm(const struct node_config *config);

/* The reference page (Markdown), from the table. */
void config_print_reference(struct buffer *out);
/* The keys for a manual page (troff). */
void config_print_manual(struct buffer *out);

#endif
