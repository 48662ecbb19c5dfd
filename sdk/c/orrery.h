/*
 * Calls a live Orrery node from C23 or C++23, through its control API (docs/operate/node-api.md).
 *
 *   cc -std=c23 -I sdk/c program.c sdk/c/orrery_*.c
 *
 * The library speaks plain HTTP: on a network, others can read the token and all values. README.md says how to add TLS.
 * It has no global state, prints nothing, raises no signal, and does not depend on the locale. Threads may share a
 * client, and any value that none of them changes.
 *
 * In the examples, `node` is an `orrery_client *`, `error` an `orrery_error`, and `input` and `result` are
 * `orrery_value *`.
 */
#ifndef ORRERY_H
#define ORRERY_H

#include <stddef.h>

#ifdef __cplusplus
extern "C" {
#endif

/* ---- Building values ---- */

/**
 * An input, a result, or a part of one. Building needs no checks: a mistake or a lack of memory spoils the value, and
 * `orrery_call` then sends nothing and says why. Reading needs none either: every reader takes NULL, and any kind.
 *
 *   orrery_value *entry = orrery_object();
 *   orrery_set(entry, "key", orrery_text("colour"));
 *   orrery_free(entry);
 */
typedef struct orrery_value orrery_value;

/**
 * Makes null.
 *
 *   orrery_set(input, "after", orrery_null());
 */
orrery_value *orrery_null(void);

/**
 * Makes true or false.
 *
 *   orrery_set(input, "urgent", orrery_bool(true));
 */
orrery_value *orrery_bool(bool truth);

/**
 * Makes a number. Whole numbers are exact below 2^53. A larger amount is 32 bytes in big-endian order.
 *
 *   orrery_set(input, "height", orrery_number(7));
 */
orrery_value *orrery_number(double number);

/**
 * Makes a text from a copy of a string, which must be UTF-8. It needs no escaping.
 *
 *   orrery_set(input, "text", orrery_text("She said \"yes\".\n"));
 */
orrery_value *orrery_text(const char *text);

/**
 * The same for `size` bytes of UTF-8, which may hold zeros.
 *
 *   orrery_set(input, "text", orrery_sized_text("one two", 3));
 */
orrery_value *orrery_sized_text(const char *text, size_t size);

/**
 * Makes bytes from a copy. They travel as {"$bytes": "00ff"}.
 *
 *   const unsigned char digest[] = {0x00, 0xff};
 *   orrery_set(input, "digest", orrery_bytes(digest, sizeof digest));
 */
orrery_value *orrery_bytes(const void *bytes, size_t size);

/**
 * Makes an empty list.
 *
 *   orrery_set(input, "keys", orrery_list());
 */
orrery_value *orrery_list(void);

/**
 * Makes an empty object.
 *
 *   input = orrery_object();
 */
orrery_value *orrery_object(void);

/**
 * Sets or replaces a field, and returns `object`. The object copies the key, and owns `value` from now on. A value has
 * one owner: giving it to a second one spoils that.
 *
 *   input = orrery_set(orrery_object(), "key", orrery_text("colour"));
 */
orrery_value *orrery_set(orrery_value *object, const char *key, orrery_value *value);

/**
 * Appends to a list, and returns `list`, which owns `value` from now on.
 *
 *   orrery_set(input, "keys", orrery_add(orrery_list(), orrery_text("colour")));
 */
orrery_value *orrery_add(orrery_value *list, orrery_value *value);

/**
 * Frees a value with all its parts. It ignores NULL, and a value that a list or object owns.
 *
 *   orrery_free(result);
 */
void orrery_free(orrery_value *value);

/* ---- Reading values. What a reader returns lives as long as the value. ---- */

/**
 * What a value is.
 *
 *   orrery_kind kind = orrery_kind_of(result);
 *   if (kind == ORRERY_NULL) puts("nothing is stored");
 */
typedef enum orrery_kind {
  ORRERY_ABSENT, /* The pointer is NULL, as for a field that is not there. */
  ORRERY_NULL,
  ORRERY_BOOL,
  ORRERY_NUMBER,
  ORRERY_TEXT,
  ORRERY_BYTES,
  ORRERY_LIST,
  ORRERY_OBJECT
} orrery_kind;

/**
 * Gives the kind of a value.
 *
 *   if (orrery_kind_of(orrery_get(result, "round")) == ORRERY_ABSENT) puts("there is no such field");
 */
orrery_kind orrery_kind_of(const orrery_value *value);

/**
 * Gives a field of an object, or NULL.
 *
 *   const orrery_value *header = orrery_get(orrery_get(result, "block"), "header");
 *   printf("%.0f\n", orrery_as_number(orrery_get(header, "height"), 0));
 */
const orrery_value *orrery_get(const orrery_value *object, const char *key);

/**
 * Counts the items of a list or the fields of an object. Anything else has 0.
 *
 *   printf("%zu peers\n", orrery_count(orrery_get(result, "peers")));
 */
size_t orrery_count(const orrery_value *value);

/**
 * Gives an item of a list or a field of an object by its place, from 0, or NULL.
 *
 *   for (size_t at = 0; at < orrery_count(result); at++) printf("%g\n", orrery_as_number(orrery_at(result, at), 0));
 */
const orrery_value *orrery_at(const orrery_value *value, size_t place);

/**
 * Gives the key of a field by its place, or NULL. `size` is as for `orrery_as_text`.
 *
 *   for (size_t at = 0; at < orrery_count(result); at++) puts(orrery_key_at(result, at, nullptr));
 */
const char *orrery_key_at(const orrery_value *object, size_t place, size_t *size);

/**
 * Gives true or false, or `otherwise` for another kind.
 *
 *   if (orrery_as_bool(orrery_get(result, "reachable"), false)) puts("peers can dial it");
 */
bool orrery_as_bool(const orrery_value *value, bool otherwise);

/**
 * Gives a number, or `otherwise` for another kind.
 *
 *   printf("round %.0f\n", orrery_as_number(orrery_get(result, "round"), -1));
 */
double orrery_as_number(const orrery_value *value, double otherwise);

/**
 * Gives a text in UTF-8 with a zero after it, or NULL for another kind. A text may hold zeros itself, so its length in
 * bytes goes to `size`, unless that is NULL.
 *
 *   const char *role = orrery_as_text(orrery_get(result, "role"), nullptr);
 *   if (role != nullptr) puts(role);
 */
const char *orrery_as_text(const orrery_value *value, size_t *size);

/**
 * Gives bytes and their `size`, or NULL and 0 for another kind.
 *
 *   size_t size;
 *   const unsigned char *bytes = orrery_as_bytes(orrery_get(result, "digest"), &size);
 *   for (size_t at = 0; at < size; at++) printf("%02x", bytes[at]);
 */
const unsigned char *orrery_as_bytes(const orrery_value *value, size_t *size);

/**
 * Reads JSON in the API's form: {"$bytes": "00ff"} becomes bytes, {"$number": "NaN"} a number, and a key loses the
 * first of two $. Half a surrogate pair becomes U+FFFD. Returns NULL for anything but such JSON in UTF-8, for more than
 * 128 levels, and without memory. Check for it, because `orrery_call` takes NULL for an empty input.
 *
 *   const char *json = "{\"height\": 1}";
 *   input = orrery_from_json(json, strlen(json));
 *   if (input == nullptr) fputs("that is not JSON\n", stderr);
 */
orrery_value *orrery_from_json(const char *json, size_t size);

/**
 * Writes that form, as one line for `free`. Returns NULL for a spoiled value, and without memory.
 *
 *   char *json = orrery_to_json(result);
 *   if (json != nullptr) puts(json);
 *   free(json);
 */
char *orrery_to_json(const orrery_value *value);

/* ---- Calling a node ---- */

/**
 * How a request ended. Later versions may add outcomes.
 *
 *   orrery_outcome outcome = orrery_call(node, "put", input, nullptr, &error);
 *   if (outcome == ORRERY_DECLINED) puts(error.declined);
 */
typedef enum orrery_outcome {
  ORRERY_OK,
  ORRERY_BAD_CALL,        /* An argument is wrong. Nothing was sent. */
  ORRERY_NO_MEMORY,       /* This process has too little. */
  ORRERY_UNREACHABLE,     /* There was no connection. Nothing was sent. */
  ORRERY_NO_ANSWER,       /* The connection broke, or the time ran out. The node may have acted. */
  ORRERY_BAD_ANSWER,      /* The answer is too large, or not that of a node. */
  ORRERY_UNAUTHORIZED,    /* 401: the token is missing or wrong. */
  ORRERY_DECLINED,        /* 409: the node or its actor cannot do this; see `declined`. */
  ORRERY_TRY_LATER,       /* The node is busy and did nothing; see `code` and `retry_after_ms`. */
  ORRERY_OUTCOME_UNKNOWN, /* 504: the actor did not answer or gave the call up, and may still act. */
  ORRERY_UNWELL,          /* 503: a probe failed. */
  ORRERY_REFUSED          /* Any other status of failure, such as 400 for a malformed input; see `field`. */
} orrery_outcome;

/**
 * Why a request failed. It needs no freeing. Its texts are empty where the node gave none, are cut to fit, and hold
 * neither the token nor control characters.
 *
 *   orrery_error why;
 *   if (orrery_call(node, "put", input, nullptr, &why) != ORRERY_OK) fprintf(stderr, "%s\n", why.message);
 */
typedef struct orrery_error {
  orrery_outcome outcome;
  bool may_have_been_done; /* If so, find out before you repeat a change. */
  int status;              /* Of HTTP, or 0. */
  long retry_after_ms;     /* At most a day, or -1 where the node did not say. */
  char code[64];           /* RATE_LIMITED, QUOTA_EXCEEDED, BACKPRESSURE, or a code of a later version. */
  char declined[128];      /* The word with which the node or its actor declined, such as notFinal. */
  char field[256];         /* The field of the input that is malformed or too large, such as entries[2].key. */
  char message[1024];      /* For people. */
} orrery_error;

/**
 * The token and the limits of a client. Begin with `orrery_defaults`.
 *
 *   orrery_options options = orrery_defaults();
 *   options.token = getenv("NODE_TOKEN");
 *   node = orrery_open("http://127.0.0.1:7070", &options, &error);
 */
typedef struct orrery_options {
  const char *token;       /* Printable ASCII, at most 4,096 bytes; or NULL. */
  const char *token_file;  /* Instead of `token`: a file that holds it. */
  long timeout_ms;         /* The limit of one attempt. It does not cover looking up a host's name. */
  long wait_ms_max;        /* How long one call may wait in all for Retry-After. With 0 it never repeats a request. */
  size_t answer_bytes_max; /* The most JSON that it reads. As values, JSON may take 50 times its size. */
} orrery_options;

/**
 * Gives no token, 12 s for an attempt, 30 s of waiting, and answers of 4 MiB. A node waits 10 s for its actor, and only
 * a role of your own sends larger answers.
 *
 *   orrery_options options = orrery_defaults();
 *   options.answer_bytes_max = 64 << 20;
 *   node = orrery_open("http://127.0.0.1:7070", &options, &error);
 */
orrery_options orrery_defaults(void);

/**
 * The address and options of one node. Each request has a connection of its own, follows no redirect and uses no proxy.
 *
 *   orrery_client *local = orrery_open("http://127.0.0.1:7070", nullptr, &error);
 *   orrery_close(local);
 */
typedef struct orrery_client orrery_client;

/**
 * Makes a client, without connecting. It copies its arguments. Returns NULL if one is wrong. `options` may be NULL, and
 * so may `error`, here and below. One node of a machine has an address like http://127.0.0.1:7070/v1/nodes/worker-00.
 *
 *   orrery_options options = orrery_defaults();
 *   options.token_file = "keys/control.token";
 *   node = orrery_open("http://127.0.0.1:7070", &options, &error);
 *   if (node == nullptr) fprintf(stderr, "%s\n", error.message);
 */
orrery_client *orrery_open(const char *address, const orrery_options *options, orrery_error *error);

/**
 * Erases the token, and frees the client. It ignores NULL.
 *
 *   orrery_close(node);
 */
void orrery_close(orrery_client *client);

/**
 * Calls an operation, and waits for its result. `input` is an object that stays yours, or NULL for an empty one. Unless
 * `result` is NULL, it gets a value for `orrery_free`, or NULL after a failure. A request is repeated, at most three
 * times, only if the node has said that it did nothing.
 *
 *   input = orrery_set(orrery_object(), "height", orrery_number(1));
 *   if (orrery_call(node, "chain.block", input, &result, &error) != ORRERY_OK) fprintf(stderr, "%s\n", error.message);
 *   orrery_free(input);
 *   orrery_free(result);
 */
orrery_outcome orrery_call(const orrery_client *client, const char *operation, const orrery_value *input,
                           orrery_value **result, orrery_error *error);

/**
 * Makes one of the API's other requests, which have no input: GET, POST or DELETE, and a path. The result is an object,
 * or a text for /metrics.
 *
 *   if (orrery_request(node, "GET", "/readyz", nullptr, &error) == ORRERY_OK) puts("ready");
 */
orrery_outcome orrery_request(const orrery_client *client, const char *method, const char *path, orrery_value **result,
                              orrery_error *error);

#ifdef __cplusplus
}
#endif

#endif
