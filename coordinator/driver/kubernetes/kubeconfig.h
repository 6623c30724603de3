/* A kubeconfig: YAML or JSON that says where clusters are and how a user logs in. Read as kubectl
 * reads it; what is wrong there is told with its line. Pure.
 * Source: client-go, tools/clientcmd/api/v1, and validation.go beside it. */
#ifndef DRIVER_KUBERNETES_KUBECONFIG_H
#define DRIVER_KUBERNETES_KUBECONFIG_H

#include "base/error.h"
#include "yaml/tree.h"

#define KUBECONFIG_SIZE_MAX ((size_t)1024 * 1024)
#define KUBECONFIG_EXEC_MAX 64 /* arguments, and variables */

struct kubeconfig_exec {
    const char *command; /* NULL: there is no plugin */
    const char *api_version;
    const char *arguments[KUBECONFIG_EXEC_MAX];
    struct kubeconfig_variable {
        const char *name, *value;
    } variables[KUBECONFIG_EXEC_MAX];
    uint32_t argument_count, variable_count;
    bool wants_cluster; /* provideClusterInfo */
};

/* Of one context. Texts are the tree's; NULL: not given. File names are as written there. */
struct kubeconfig {
    struct yaml_tree tree;
    char server[512]; /* https://HOST[:PORT][/PATH], or http:// to this machine; no slash at its end
                       */
    const char *ca_file, *ca_data; /* data: base64 of PEM, here and below */
    const char *server_name, *proxy;
    const char *namespace;
    bool insecure;
    const char *token, *token_file;
    const char *username, *password;
    const char *certificate_file, *certificate_data, *key_file, *key_data;
    struct kubeconfig_exec exec;
};

/* context "": the current one. On failure the message names the file, the line where there is one,
 * and what to do; never a secret. ERROR_INVALID; NOT_FOUND: no such context; LIMIT; UNSUPPORTED. */
enum error_code kubeconfig_read(const char *text, size_t size_bytes, const char *file_name,
                                const char *context, struct kubeconfig *ret_config,
                                struct error *error);
void kubeconfig_finish(struct kubeconfig *config);

#endif
