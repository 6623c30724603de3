/* The files of the web page, compiled into the daemon. */
#include "page_files.h"

static const unsigned char index_html[] = {
#embed "page/index.html"
};
static const unsigned char icon_svg[] = {
#embed "page/icon.svg"
};
static const unsigned char page_css[] = {
#embed "page/page.css"
};
static const unsigned char concerns_js[] = {
#embed "page/concerns.js"
};
static const unsigned char details_js[] = {
#embed "page/details.js"
};
static const unsigned char dom_js[] = {
#embed "page/dom.js"
};
static const unsigned char main_js[] = {
#embed "page/main.js"
};
static const unsigned char operation_js[] = {
#embed "page/operation.js"
};
static const unsigned char regions_js[] = {
#embed "page/regions.js"
};
static const unsigned char runs_js[] = {
#embed "page/runs.js"
};
static const unsigned char services_js[] = {
#embed "page/services.js"
};
static const unsigned char source_js[] = {
#embed "page/source.js"
};
static const unsigned char timeline_js[] = {
#embed "page/timeline.js"
};
static const unsigned char words_js[] = {
#embed "page/words.js"
};

#define PAGE_FILE(name, type, bytes) {name, type "; charset=utf-8", bytes, sizeof(bytes)}

const struct page_file page_files[] = {
    PAGE_FILE("index.html", "text/html", index_html),
    PAGE_FILE("icon.svg", "image/svg+xml", icon_svg),
    PAGE_FILE("page.css", "text/css", page_css),
    PAGE_FILE("concerns.js", "text/javascript", concerns_js),
    PAGE_FILE("details.js", "text/javascript", details_js),
    PAGE_FILE("dom.js", "text/javascript", dom_js),
    PAGE_FILE("main.js", "text/javascript", main_js),
    PAGE_FILE("operation.js", "text/javascript", operation_js),
    PAGE_FILE("regions.js", "text/javascript", regions_js),
    PAGE_FILE("runs.js", "text/javascript", runs_js),
    PAGE_FILE("services.js", "text/javascript", services_js),
    PAGE_FILE("source.js", "text/javascript", source_js),
    PAGE_FILE("timeline.js", "text/javascript", timeline_js),
    PAGE_FILE("words.js", "text/javascript", words_js),
    {0},
};
