/* Parses a kubeconfig for access.c: the YAML or JSON file that says where clusters are and how a
 * user logs in. The file is read as kubectl reads it, and errors name their line. Pure. Source:
 * client-go, tools/clientcmd/api/v1, and validation.go beside it. */
#ifndef DRIVER_KUBERNETES_KUBECONFIG_H
#define DRIVER_KUBERNETES_KUBECONFIG_H

#include "base/error.h"
#include "config/tree.h"

#define KUBECONFIG_SIZE_MAX ((size_t)1024 * 1024)
/* The most arguments that a kubeconfig may give to a credential plugin (the key `exec`). The same
 * limit applies to the plugin's environment variables. */
#define KUBECONFIG_EXEC_MAX 64

struct kubeconfig_exec {
    /* The program that prints the credentials. NULL if the kubeconfig's user has no key `exec`. */
    const char *command;
    const char *api_version;
    const char *arguments[KUBECONFIG_EXEC_MAX];
    struct kubeconfig_variable {
        const char *name, *value;
    } variables[KUBECONFIG_EXEC_MAX];
    uint32_t argument_count, variable_count;
    bool wants_cluster; /* provideClusterInfo */
};

/* The cluster and the user of one context of a kubeconfig. The strings point into `tree`, and are
 * NULL if not given. File names are as the kubeconfig writes them. */
struct kubeconfig {
    struct yaml_tree tree;
    /* The API server's URL, https://HOST[:PORT][/PATH], without a final slash. It may begin with
     * http:// only if the server is on this machine. */
    char server[512];
    const char *ca_file, *ca_data; /* each *_data member is PEM in base64 */
    const char *server_name, *proxy;
    const char *namespace;
    bool insecure;
    const char *token, *token_file;
    const char *username, *password;
    const char *certificate_file, *certificate_data, *key_file, *key_data;
    struct kubeconfig_exec exec;
};

/* Reads the named context, or the current context if `context` is "". An error message names the
 * file, the line if there is one, and what to do, but never a secret. Returns ERROR_INVALID,
 * ERROR_LIMIT, ERROR_UNSUPPORTED, or ERROR_NOT_FOUND for an unknown context, cluster or user. */
enum error_code kubeconfig_read(const char *text, size_t size_bytes, const char *file_name,
                                const char *context, struct kubeconfig *ret_config,
                                struct error *error);
void kubeconfig_finish(struct kubeconfig *config);

#endif
