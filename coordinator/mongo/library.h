/* The start of libmongoc. */
#ifndef MONGO_LIBRARY_H
#define MONGO_LIBRARY_H

/* Any thread may call this, any number of times. The library is never cleaned up, because a thread
 * may still hang in it when the process ends. */
void mongo_library_start(void);

#endif
