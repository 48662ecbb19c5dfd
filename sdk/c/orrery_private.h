/* What the library's files share. Each includes it first, because it selects POSIX. Programs include only orrery.h. */
#ifndef ORRERY_PRIVATE_H
#define ORRERY_PRIVATE_H

/* With _GNU_SOURCE, strerror_r would have another type. */
#undef _GNU_SOURCE
#undef _POSIX_C_SOURCE
#define _POSIX_C_SOURCE 200809L
#if defined(__APPLE__) && !defined(_DARWIN_C_SOURCE)
#define _DARWIN_C_SOURCE
#endif

#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "orrery.h"

#define ORR_LEVELS_MAX 128
#define ORR_TOKEN_BYTES_MAX 4096
#define ORR_NAME_BYTES_MAX 255

/* Bytes that grow, with a zero after them. After a lack of memory it takes no more. */
typedef struct {
  char *bytes;
  size_t size, room;
  bool has_failed;
} orr_buffer;

void orr_append(orr_buffer *buffer, const void *bytes, size_t size);
void orr_append_string(orr_buffer *buffer, const char *string);
/* The length of the character that begins `size` bytes, or 0 if they do not begin with UTF-8. */
size_t orr_character_size(const char *text, size_t size);
bool orr_is_utf8(const char *text, size_t size);
/* Whether a string of JSON cannot hold this byte as it is. */
bool orr_needs_escape(char byte);
/* The value of a hexadecimal digit, or -1. */
int orr_hex_digit(char digit);

typedef enum {
  ORR_SOUND,
  ORR_NO_MEMORY,
  ORR_NULL_PART,
  ORR_OWNED_PART,
  ORR_WRONG_KIND,
  ORR_NOT_UTF8,
  ORR_TOO_DEEP
} orr_flaw;

struct orrery_value {
  orrery_kind kind;
  orr_flaw flaw;
  orrery_value *owner;
  char *key; /* Within its owner, if that is an object. */
  size_t key_size;
  size_t size; /* Of a text or bytes, or the number of parts. */
  union {
    bool truth;
    double number;
    char *bytes;
    orrery_value **parts;
  } as;
};

/* Appends a part without looking for its key, which is NULL in a list. A failure spoils `owner`, and frees `part`. */
void orr_attach(orrery_value *owner, const char *key, size_t key_size, orrery_value *part);
/* Without `has_escapes`, a key that begins with $ is a key like any other. */
orrery_value *orr_read_json(const char *json, size_t size, bool has_escapes, bool *lacks_memory);
/* Sets `field` to the key nearest to the flaw, if there is one. */
orr_flaw orr_write_json(orr_buffer *json, const orrery_value *value, const char **field);

struct orrery_client {
  char authority[ORR_NAME_BYTES_MAX + 1]; /* Host and port, as the address has them. */
  char host[ORR_NAME_BYTES_MAX + 1];
  char port[6];
  char prefix[ORR_NAME_BYTES_MAX + 1]; /* The address's path. */
  char token[ORR_TOKEN_BYTES_MAX + 1];
  long timeout_ms, wait_ms_max;
  size_t answer_bytes_max;
};

/* Whether a text is no longer than a name, and has only ASCII letters, digits and the given signs. */
bool orr_is_name(const char *text, const char *signs);
/* Overwrites a secret in a way that the compiler cannot leave out. */
void orr_erase(void *secret, size_t size);
void orr_clear_error(orrery_error *error);
orrery_outcome orr_fail(orrery_error *error, orrery_outcome outcome, const char *message);

typedef struct {
  const orrery_client *client;
  const char *head;
  const orr_buffer *body;
} orr_request;

typedef struct {
  int status;
  long retry_after_ms;
  orr_buffer body;
  bool is_sent;
  bool is_too_large;
  char reason[128]; /* Why there is no answer. */
} orr_answer;

/* One request on one connection. ORRERY_OK stands for a whole answer of any status. The caller frees the body. */
orrery_outcome orr_exchange(const orr_request *request, orr_answer *answer);
/* Fills `error` for an exchange that did not end with a result. ORRERY_OK stands for a status of failure. */
orrery_outcome orr_explain(const orrery_client *client, orrery_outcome outcome, const orr_answer *answer,
                           orrery_error *error);
orrery_outcome orr_explain_flaw(const orrery_client *client, orr_flaw flaw, const char *field, orrery_error *error);
void orr_sleep(long ms);
void orr_describe_errno(int number, char *words, size_t room);

#endif
