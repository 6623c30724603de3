/* Standard input, output and error, which may be closed, full, or a pipe that nobody reads. */
#ifndef CLIENT_STREAMS_H
#define CLIENT_STREAMS_H

/* First of all: from here on such a stream only fails its reads and writes. */
void streams_prepare(void);

/* The command has changed something: a script must learn that, whatever becomes of the output. */
void streams_note_effect(void);

/* Last of all: writes what is buffered. Returns the exit status: `status`, or a failure if the
 * output was all that the command had to give, and is lost. */
int streams_finish(int status);

#endif
