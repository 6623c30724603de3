/* When the certificates of a probe's connection end. */
#ifndef PROBE_CERTIFICATE_H
#define PROBE_CERTIFICATE_H

#include <curl/curl.h>

#include "probe/result.h"

/* Of a transfer whose connection stands: the client's certificate and, if it was verified, the
 * server's with its chain. */
struct probe_certificate probe_find_certificate(CURL *easy, bool was_verified);

#endif
