/* The files of the web page, from the folder page/. */
#ifndef ENDPOINTS_PAGE_FILES_H
#define ENDPOINTS_PAGE_FILES_H

#include <stddef.h>

struct page_file {
    const char *name, *content_type;
    const unsigned char *bytes;
    size_t size_bytes;
};

extern const struct page_file page_files[]; /* ends with a NULL name */

#endif
