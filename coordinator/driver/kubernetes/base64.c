/* Base64 (RFC 4648) on top of OpenSSL, for kubeconfigs, Basic authentication and EKS tokens. The
 * functions are declared in access.h. */
#include "access.h"

#include <limits.h>
#include <string.h>

#include <openssl/evp.h>

bool base64_decode(const char *encoded, struct buffer *text) {
    size_t length = strlen(encoded), before_bytes = text->size_bytes;
    int size = 0, last_size = 0;
    EVP_ENCODE_CTX *context = length < INT_MAX ? EVP_ENCODE_CTX_new() : NULL;
    unsigned char *to = (unsigned char *)buffer_append_room(text, length / 4 * 3 + 3);
    bool ok = context != NULL && to != NULL;
    if (ok) {
        EVP_DecodeInit(context);
        ok = EVP_DecodeUpdate(context, to, &size, (const unsigned char *)encoded, (int)length) >=
                 0 &&
             EVP_DecodeFinal(context, to + size, &last_size) == 1;
    }
    EVP_ENCODE_CTX_free(context);
    if (!ok) {
        return false;
    }
    size_t size_bytes = (size_t)size + (size_t)last_size;
    text->size_bytes = before_bytes + size_bytes;
    text->data[text->size_bytes] = '\0';
    return memchr(to, '\0', size_bytes) == NULL;
}

bool base64_encode(const char *text, enum base64_form form, struct buffer *encoded) {
    size_t length = strlen(text), before_bytes = encoded->size_bytes;
    char *to = length < INT_MAX ? buffer_append_room(encoded, (length + 2) / 3 * 4) : NULL;
    if (to == NULL) {
        return false;
    }
    (void)EVP_EncodeBlock((unsigned char *)to, (const unsigned char *)text, (int)length);
    if (form == BASE64_URL) {
        for (char *at = to; *at != '\0'; at++) {
            if (*at == '+') {
                *at = '-';
            } else if (*at == '/') {
                *at = '_';
            }
        }
        encoded->size_bytes = before_bytes + strcspn(to, "=");
        encoded->data[encoded->size_bytes] = '\0';
    }
    return true;
}
