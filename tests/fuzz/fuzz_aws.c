/* Other XML of AWS: what became of a change, errors of all services, credentials of STS.
 * Each input is also read as a quota, which is JSON. */
#include <assert.h>
#include <string.h>

#include "aws/error.h"
#include "aws/text.h"
#include "aws/credential.h"
#include "aws/vcpu_quota.h"
#include "fuzz.h"
#include "xml_bodies.h"

static void run_change(const char *body, size_t size) {
    struct route53_change_info info;
    struct error error;
    fuzz_taint(&info, sizeof info);
    if (route53_read_change_info(body, size, &info, &error) != ERROR_OK) {
        assert(fuzz_is_tainted(&info, sizeof info));
        return;
    }
    assert(aws_is_id(info.id, sizeof info.id - 1));
}

static void run_error(long status, const char *body, size_t size) {
    struct aws_error error;
    (size > 0 && body[0] == '{' ? aws_error_read_json : aws_error_read)(status, body, size, &error);
    assert((unsigned)error.class < AWS_ERROR_CLASS_COUNT && error.message[0] != '\0');
    assert(fuzz_is_utf8(error.code));
    assert(aws_error_code(error.class) != ERROR_OK);
    assert(status < 500 || error.class != AWS_ERROR_STRANGE);
}

static void run_sts(const char *body, size_t size) {
    struct credential credential;
    struct error error;
    fuzz_taint(&credential, sizeof credential);
    if (credential_read_sts(body, size, &credential, &error) != ERROR_OK) {
        assert(fuzz_is_tainted(&credential, sizeof credential));
        return;
    }
    assert(credential.keys.access_key_id[0] != '\0' &&
           credential.keys.secret_access_key[0] != '\0');
    assert(strpbrk(credential.keys.session_token, "\r\n") == NULL);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    static const long statuses[] = {400, 403, 404, 429, 500, 503, 302, 413};
    uint8_t mode = fuzz_take(&data, &size);
    const char *body = (const char *)data;
    uint32_t vcpus = vcpu_quota_read(body, size);
    assert(vcpus <= VCPU_MAX || vcpus == VCPU_UNKNOWN);
    switch (mode % 4) {
    case 0:
        run_change(body, size);
        break;
    case 1:
        run_sts(body, size);
        break;
    default:
        run_error(statuses[mode / 4 % 8], body, size);
        break;
    }
    return 0;
}
