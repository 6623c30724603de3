/* Connection strings, held against MongoDB's driver specifications "Connection String", "URI
 * Options", "Authentication" and "Initial DNS Seedlist Discovery". */
#include <string.h>

#include "test.h"
#include "base/text.h"
#include "config/mongo_uri.h"

static struct mongo_uri uri;

/* What is wrong with it, or stands against it; "": nothing. */
static const char *judge(const char *text) {
    const char *wrong = mongo_uri_parse(text, &uri);
    return wrong != NULL ? wrong : uri.objection;
}

static void read_good(const char *text) {
    const char *wrong = judge(text);
    if (wrong[0] != '\0') {
        fail_msg("%s: it %s", text, wrong);
    }
}

#define PLAIN "mongodb://a/?replicaSet=rs0"
#define BY_SRV "mongodb+srv://db.example.com/"

TEST(tls_is_on_when_anything_of_it_is_set) {
    static const struct {
        const char *text;
        bool tls, any_certificate, any_host;
    } rows[] = {
        {PLAIN, false, false, false},
        {PLAIN "&tls=true", true, false, false},
        {PLAIN "&ssl=true", true, false, false},
        {PLAIN "&SSL=true&TLS=true", true, false, false},
        {PLAIN "&tls=false", false, false, false},
        {PLAIN "&tlsCAFile=ca.pem", true, false, false},
        {PLAIN "&tlsCertificateKeyFile=c.pem", true, false, false},
        {PLAIN "&tlsCertificateKeyFilePassword=file:p", true, false, false},
        {PLAIN "&tlsAllowInvalidCertificates=true", true, true, false},
        {PLAIN "&tlsAllowInvalidHostnames=true", true, false, true},
        {PLAIN "&tlsInsecure=true", true, true, true},
        {PLAIN "&tlsDisableOCSPEndpointCheck=true", true, false, false},
        {PLAIN "&tlsDisableCertificateRevocationCheck=true", true, false, false},
        {BY_SRV "?replicaSet=rs0", true, false, false},
        {BY_SRV "?replicaSet=rs0&tls=false", false, false, false},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        read_good(rows[i].text);
        if (uri.tls != rows[i].tls || uri.tls_any_certificate != rows[i].any_certificate ||
            uri.tls_any_host != rows[i].any_host) {
            fail_msg("%s: tls %d, any certificate %d, any host %d", rows[i].text, uri.tls,
                     uri.tls_any_certificate, uri.tls_any_host);
        }
    }
}

TEST(the_parts_are_read) {
    static const struct {
        const char *text, *seed, *set, *source, *database, *service, *ignored;
    } rows[] = {
        {PLAIN, "a:27017", "rs0", "", "", "", ""},
        {"mongodb://a?replicaSet=rs0", "a:27017", "rs0", "", "", "", ""},
        {"mongodb://a/shop?REPLICASET=rs0", "a:27017", "rs0", "", "shop", "", ""},
        {"mongodb://[::1]:27018/sh%6Fp?replicaSet=r%730", "[::1]:27018", "rs0", "", "shop", "", ""},
        {"mongodb://a/shop?replicaSet=rs0&authSource=people", "a:27017", "rs0", "people", "shop",
         "", ""},
        {PLAIN "&authSource=$external&authMechanism=MONGODB-X509&tlsCertificateKeyFile=c.pem",
         "a:27017", "rs0", "$external", "", "", ""},
        {PLAIN "&appName=@shop@", "a:27017", "rs0", "", "", "", "appName"},
        {PLAIN "&replicaSet=rs0&", "a:27017", "rs0", "", "", "", ""},
        {PLAIN "&readPreferenceTags=dc:ny&readPreferenceTags=&appName=the%20shop&w=1", "a:27017",
         "rs0", "", "", "", "readPreferenceTags, appName, w"},
        {PLAIN "&directConnection=true", "a:27017", "rs0", "", "", "", "directConnection"},
        {PLAIN "&loadBalanced=false", "a:27017", "rs0", "", "", "", "loadBalanced"},
        {BY_SRV, "db.example.com", "", "", "", "", ""},
        {BY_SRV "?srvServiceName=shop-db&replicaSet=rs0&srvMaxHosts=0", "db.example.com", "rs0", "",
         "", "shop-db", "srvMaxHosts"},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        read_good(rows[i].text);
        assert_string_equal(uri.seeds[0], rows[i].seed);
        assert_string_equal(uri.set_name, rows[i].set);
        assert_string_equal(uri.auth_source, rows[i].source);
        assert_string_equal(uri.database, rows[i].database);
        assert_string_equal(uri.srv_service, rows[i].service);
        assert_string_equal(uri.ignored, rows[i].ignored);
    }
}

/* As Compass copies it, and as the Node driver's manual has it. */
TEST(the_default_login_can_be_named) {
    read_good(PLAIN "&authMechanism=DEFAULT&authSource=admin");
    assert_int_equal(uri.login, MONGO_LOGIN_SCRAM);
    assert_string_equal(uri.auth_source, "admin");
    read_good(PLAIN "&authMechanism=SCRAM-SHA-256");
    assert_int_equal(uri.login, MONGO_LOGIN_SCRAM_SHA_256);
}

/* `reads`: a spec that has it already goes on. */
TEST(what_drivers_refuse_is_refused) {
    static const struct {
        const char *text, *words;
        bool reads;
    } rows[] = {
        {PLAIN "&tls=true&ssl=false", "sets tls to two values", true},
        {PLAIN "&tls=true&tls=false", "sets tls to two values", true},
        {PLAIN "&authSource=a&authsource=b", "sets authSource to two values", true},
        {PLAIN "&tls=false&tlsCAFile=ca.pem", "tls=false, and other options", true},
        {PLAIN "&tlsInsecure=true&tlsAllowInvalidCertificates=false", "keep one", true},
        {PLAIN "&tlsInsecure=true&tlsAllowInvalidHostnames=true", "keep one", true},
        {PLAIN "&tlsInsecure=true&tlsDisableOCSPEndpointCheck=true", "keep one", true},
        {PLAIN "&tlsInsecure=true&tlsDisableCertificateRevocationCheck=true", "keep one", true},
        {PLAIN "&tlsAllowInvalidCertificates=true&tlsDisableOCSPEndpointCheck=true", "keep one",
         true},
        {PLAIN "&tlsDisableOCSPEndpointCheck=true&tlsDisableCertificateRevocationCheck=true",
         "keep one", true},
        {PLAIN "&sslCertificateAuthorityFile=ca.pem", "isn't known here", true},
        {PLAIN "&sslClientCertificateKeyPassword=hunter2", "must not hold a password", true},
        {PLAIN "&proxyPassword=hunter2", "must not hold a password", true},
        {PLAIN "&proxyHost=p", "through no proxy", true},
        {PLAIN "&loadBalanced=true", "must reach the replica set's members", true},
        {"mongodb://a,b/?replicaSet=rs0&directConnection=true", "more than one host", true},
        {BY_SRV "?directConnection=true", "more than one host", true},
        {BY_SRV "?replicaSet=rs0&srvMaxHosts=2", "can't have", true},
        {PLAIN "&srvServiceName=x", "for mongodb+srv://", true},
        {BY_SRV "?srvServiceName=a.b", "isn't a service name", true},
        {PLAIN "&authSource=", "empty authSource", true},
        {PLAIN "&authSource=a/b", "isn't a database name", true},
        {PLAIN "&authSource=$external", "only authMechanism=MONGODB-X509", true},
        {PLAIN "&tlsCertificateKeyFile=c&authMechanism=MONGODB-X509&authSource=admin",
         "other than $external", true},
        {PLAIN "&authMechanismProperties=AWS_SESSION_TOKEN:hunter2", "no supported login", true},
        {PLAIN "&tlsCAFile=$region.pem", "variables don't work here", true},
        {PLAIN ";tls=true", "separated by &", true},
        {PLAIN "?tls=true", "separated by &", true},
        {"mongodb://a/x/y?replicaSet=rs0", "isn't a database name", true},
        {"mongodb://u:1/hunter2@a/x?replicaSet=rs0", "must not hold a user and a password", true},
        {"mongodb://u:hunter?2@a/x?replicaSet=rs0", "must not hold a user and a password", false},
        {"mongodb://u:hunter2@a/?replicaSet=rs0", "must not hold a user and a password", false},
        {"mongodb://%2Ftmp%2Fmongodb-27017.sock/?replicaSet=rs0", "needs hosts", false},
        {"mongodb://a::27017/?replicaSet=rs0", "port that isn't a number", false},
        {"mongodb://a/?replicaSet=r%200", "with blanks", false},
        {"mongodb://u:12?hunter@a/?replicaSet=rs0", "must not hold a user and a password", false},
        {"mongodb://u:12?hunter=2@a/?replicaSet=rs0", "must not hold a user and a password", false},
        {PLAIN "&authMechanism=GSSAPI", "authMechanism other than", false},
        {PLAIN "&tls=false&tlsCertificateKeyFile=c&authMechanism=MONGODB-X509", "needs tls=true",
         false},
        {PLAIN "&appName=%zz", "can't be decoded", false},
        {"MONGODB://a/?replicaSet=rs0", "must begin with", false},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        bool reads = mongo_uri_parse(rows[i].text, &uri) == NULL;
        const char *words = judge(rows[i].text);
        if (strstr(words, rows[i].words) == NULL || reads != rows[i].reads) {
            fail_msg("%s: it %s", rows[i].text, words);
        }
        assert_null(strstr(words, "hunter"));
    }
}

TEST(atlas_is_known_by_its_hosts) {
    static const struct {
        const char *text;
        bool atlas;
    } rows[] = {
        {"mongodb+srv://shop.ab1cd.mongodb.net/", true},
        {"mongodb://a,shop-shard-00-01.ab1cd.MongoDB.net:27017/?replicaSet=rs0", true},
        {"mongodb://mongodb.net.example.com,notmongodb.net/?replicaSet=rs0", false},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        read_good(rows[i].text);
        assert_int_equal(uri.is_of_atlas, rows[i].atlas);
    }
}
