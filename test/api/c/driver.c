/*
 * Lets the tests use the C client. Each line that it prints is JSON, written without the library's writer.
 *
 *   driver json                           reads and writes each line of its input, which is JSON in hexadecimal
 *   driver point                          prints a half with the decimal point of its locale
 *   driver mistakes ADDRESS               calls with inputs that were built wrongly
 *   driver ADDRESS NAME [KEY=VALUE ...]   calls an operation, or with method=GET a path
 *
 * The library is compiled with calloc and realloc renamed, so that `starve=yes` can fail each allocation in turn.
 */
#undef calloc
#undef realloc
#define _POSIX_C_SOURCE 200809L
#include <locale.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "orrery.h"

void *counted_calloc(size_t count, size_t size);
void *counted_realloc(void *memory, size_t size);

static long allocations, failing = -1;
void *counted_calloc(size_t count, size_t size) { return allocations++ == failing ? NULL : calloc(count, size); }
void *counted_realloc(void *memory, size_t size) { return allocations++ == failing ? NULL : realloc(memory, size); }

static void print_hex(const char *before, const void *bytes, size_t size, const char *after) {
  printf("%s\"", before);
  for (size_t at = 0; at < size; at++) printf("%02x", ((const unsigned char *)bytes)[at]);
  printf("\"%s", after);
}

/* As [kind, content], by the public readers. */
static void print_value(const orrery_value *value) {
  size_t size;
  double number = orrery_as_number(value, 0);
  orrery_kind kind = orrery_kind_of(value);
  const void *bytes = orrery_as_text(value, &size);
  if (kind == ORRERY_BYTES) bytes = orrery_as_bytes(value, &size);
  if (kind == ORRERY_ABSENT) printf("[\"absent\"]");
  if (kind == ORRERY_NULL) printf("[\"plain\",null]");
  if (kind == ORRERY_BOOL) printf("[\"plain\",%s]", orrery_as_bool(value, false) ? "true" : "false");
  if (kind == ORRERY_NUMBER) print_hex("[\"number\",", &number, sizeof number, "]");
  if (kind == ORRERY_TEXT) print_hex("[\"text\",", bytes, size, "]");
  if (kind == ORRERY_BYTES) print_hex("[\"bytes\",", bytes, size, "]");
  if (kind != ORRERY_LIST && kind != ORRERY_OBJECT) return;
  printf("[\"%s\",[", kind == ORRERY_LIST ? "list" : "object");
  for (size_t place = 0; place < orrery_count(value); place++) {
    const char *key = orrery_key_at(value, place, &size);
    print_hex(place == 0 ? "[" : ",[", key, size, ",");
    print_value(orrery_at(value, place));
    printf("]");
  }
  printf("]]");
}

/* By the public builders, whose keys end at a zero. */
static orrery_value *copy_of(const orrery_value *value) {
  size_t size;
  orrery_kind kind = orrery_kind_of(value);
  const void *bytes = orrery_as_text(value, &size);
  if (kind == ORRERY_TEXT) return orrery_sized_text(bytes, size);
  bytes = orrery_as_bytes(value, &size);
  if (kind == ORRERY_BYTES) return orrery_bytes(bytes, size);
  if (kind == ORRERY_NULL) return orrery_null();
  if (kind == ORRERY_BOOL) return orrery_bool(orrery_as_bool(value, false));
  if (kind == ORRERY_NUMBER) return orrery_number(orrery_as_number(value, 0));
  if (kind == ORRERY_ABSENT) return NULL;
  orrery_value *copy = kind == ORRERY_LIST ? orrery_list() : orrery_object();
  for (size_t place = 0; place < orrery_count(value); place++) {
    orrery_value *part = copy_of(orrery_at(value, place));
    if (kind == ORRERY_LIST) orrery_add(copy, part);
    else orrery_set(copy, orrery_key_at(value, place, NULL), part);
  }
  return copy;
}

static void print_json(const char *before, const orrery_value *value, const char *after) {
  char *json = orrery_to_json(value);
  print_hex(before, json, json == NULL ? 0 : strlen(json), after);
  free(json);
}

/* The JSON fills its allocation exactly, so that a sanitizer sees a read beyond its end. */
static void convert(const char *digits, size_t size) {
  char *json = malloc(size + (size == 0));
  for (size_t at = 0; at < size; at++) json[at] = (char)strtol((char[]){digits[2 * at], digits[2 * at + 1], 0}, 0, 16);
  orrery_value *value = orrery_from_json(json, size), *copy = copy_of(value);
  printf("{\"value\":");
  print_value(value);
  print_json(",\"written\":", value, "");
  print_json(",\"rebuilt\":", copy, "}\n");
  orrery_free(copy);
  orrery_free(value);
  free(json);
}

static void convert_lines(void) {
  char *line = NULL;
  size_t room = 0;
  while (getline(&line, &room, stdin) > 0) convert(line, strlen(line) / 2);
  free(line);
}

static void print_ending(const orrery_error *error, const orrery_value *result) {
  printf("{\"outcome\":%d,\"status\":%d,\"retryAfterMs\":%ld,", error->outcome, error->status, error->retry_after_ms);
  printf("\"mayHaveBeenDone\":%s,", error->may_have_been_done ? "true" : "false");
  print_hex("\"code\":", error->code, strlen(error->code), ",");
  print_hex("\"declined\":", error->declined, strlen(error->declined), ",");
  print_hex("\"field\":", error->field, strlen(error->field), ",");
  print_hex("\"message\":", error->message, strlen(error->message), ",\"result\":");
  print_value(result);
  printf("}\n");
}

static const char *given(char **words, const char *key, const char *otherwise) {
  for (; *words != NULL; words++) {
    if (strncmp(*words, key, strlen(key)) == 0) return *words + strlen(key);
  }
  return otherwise;
}

static orrery_options options_in(char **words) {
  orrery_options options = orrery_defaults();
  options.token = given(words, "token=", NULL);
  options.token_file = given(words, "tokenFile=", NULL);
  if (given(words, "timeoutMs=", NULL)) options.timeout_ms = atol(given(words, "timeoutMs=", ""));
  if (given(words, "waitMsMax=", NULL)) options.wait_ms_max = atol(given(words, "waitMsMax=", ""));
  if (given(words, "bytesMax=", NULL)) options.answer_bytes_max = (size_t)atol(given(words, "bytesMax=", ""));
  return options;
}

static void call(char **words, const orrery_value *fields) {
  orrery_error error;
  orrery_options options = options_in(words + 2);
  orrery_value *result = NULL, *input = copy_of(fields);
  orrery_client *node = orrery_open(words[0], &options, &error);
  const char *method = given(words + 2, "method=", NULL);
  orrery_outcome outcome = error.outcome;
  if (node != NULL && method != NULL) outcome = orrery_request(node, method, words[1], &result, &error);
  if (node != NULL && method == NULL) outcome = orrery_call(node, words[1], input, &result, &error);
  if (outcome != error.outcome) abort();
  print_ending(&error, result);
  orrery_free(input);
  orrery_free(result);
  orrery_close(node);
}

static void call_as_told(char **words) {
  const char *json = given(words + 2, "input=", "");
  orrery_value *fields = orrery_from_json(json, strlen(json));
  size_t size = (size_t)atol(given(words + 2, "padding=", "0"));
  char *padding = memset(malloc(size + 1), 'x', size);
  if (size > 0) orrery_set(fields, "padding", orrery_sized_text(padding, size));
  free(padding);
  bool starves = given(words + 2, "starve=", NULL) != NULL;
  long times = atol(given(words + 2, "times=", "1"));
  do {
    allocations = 0;
    if (starves) failing++;
    call(words, fields);
  } while (starves ? allocations > failing : --times > 0);
  orrery_free(fields);
}

static void call_with(const orrery_client *node, orrery_value *input) {
  orrery_error error;
  orrery_call(node, "put", input, NULL, &error);
  if (orrery_call(node, "put", input, NULL, NULL) != error.outcome) abort();
  print_ending(&error, NULL);
  orrery_free(input);
}

static orrery_value *in_field(orrery_value *value) { return orrery_set(orrery_object(), "note", value); }

static void make_mistakes(const char *address) {
  orrery_client *node = orrery_open(address, NULL, NULL);
  orrery_value *shared = orrery_null(), *loop = orrery_object(), *deep = orrery_list();
  for (int level = 0; level < 200000; level++) deep = orrery_add(orrery_list(), deep);
  call_with(node, in_field(orrery_add(orrery_list(), orrery_text("caf\xe9"))));
  call_with(node, in_field(orrery_set(orrery_object(), "\xff", orrery_null())));
  call_with(node, in_field(orrery_text(NULL)));
  call_with(node, in_field(orrery_bytes(NULL, 1)));
  call_with(node, in_field(NULL));
  call_with(node, orrery_set(orrery_object(), NULL, orrery_null()));
  call_with(node, orrery_set(in_field(shared), "again", shared));
  call_with(node, orrery_set(loop, "itself", loop));
  call_with(node, in_field(orrery_set(orrery_list(), "key", orrery_null())));
  call_with(node, in_field(orrery_add(orrery_text("no list"), orrery_null())));
  call_with(node, in_field(deep));
  call_with(node, orrery_list());
  call_with(NULL, orrery_set(NULL, "key", orrery_null()));
  orrery_close(node);
}

int main(int count, char **words) {
  setlocale(LC_NUMERIC, "");
  if (count == 2 && strcmp(words[1], "point") == 0) printf("\"%.1f\"\n", 0.5);
  else if (count == 2) convert_lines();
  else if (strcmp(words[1], "mistakes") == 0) make_mistakes(words[2]);
  else call_as_told(words + 1);
  return 0;
}
