/* Base64 (RFC 4648), as kubeconfigs, Basic authentication and EKS tokens have it. */
#ifndef DRIVER_KUBERNETES_BASE64_H
#define DRIVER_KUBERNETES_BASE64_H

#include <stdbool.h>

#include "base/buffer.h"

/* Appends the text that was encoded; blanks and line ends between don't count. False: it is no
 * base64, or has a NUL in it. */
bool base64_decode(const char *encoded, struct buffer *text);

enum base64_form { BASE64_PLAIN, BASE64_URL /* with - and _, and without = at its end */ };
bool base64_encode(const char *text, enum base64_form form, struct buffer *encoded);

#endif
