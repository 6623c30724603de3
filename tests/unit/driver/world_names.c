#include "world_names.h"

#include <stdlib.h>

#include "dns_answer.h"

static struct hosted_zones no_zones;
static struct dns_view view = {.zones = &no_zones};

void world_names_forget(void) {
    view.alias_count = 0;
}

void world_names_publish(const char *name_and_address) {
    struct error error;
    if (dns_view_add_alias(&view, name_and_address, &error) != ERROR_OK) {
        abort();
    }
}

uv_buf_t world_names_answer(const char *query, size_t size_bytes) {
    static uint8_t bytes[DNS_MESSAGE_MAX_BYTES];
    size_t length = dns_answer(&view, (const uint8_t *)query, size_bytes, false, bytes);
    return uv_buf_init((char *)bytes, (unsigned)length);
}
