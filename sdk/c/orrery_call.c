/* Sends requests, repeats those of which the node has said that it did nothing, and takes the results out. */
#include "orrery_private.h"

enum { attempts_max = 4, head_bytes_max = ORR_TOKEN_BYTES_MAX + 6 * ORR_NAME_BYTES_MAX + 256 };

typedef struct {
  const char *method;
  const char *path;
  bool is_operation;
  orr_buffer body;
} question;

/* Every part has been checked, so none can end its line. */
static void write_head(const orrery_client *client, const question *asked, char *head) {
  bool has_token = client->token[0] != '\0';
  snprintf(head, head_bytes_max,
           "%s %s%s HTTP/1.1\r\nHost: %s\r\nConnection: close\r\n%s%s%s%sContent-Length: %zu\r\n\r\n",
           asked->method, client->prefix, asked->path, client->authority, has_token ? "Authorization: Bearer " : "",
           client->token, has_token ? "\r\n" : "", asked->is_operation ? "Content-Type: application/json\r\n" : "",
           asked->body.size);
}

/* Frees the answer, but for its field `result`. */
static orrery_value *result_of(orrery_value *answer) {
  const orrery_value *wanted = orrery_get(answer, "result");
  orrery_value *result = nullptr;
  for (size_t place = 0; wanted != nullptr && result == nullptr; place++) {
    if (answer->as.parts[place] != wanted) continue;
    result = answer->as.parts[place];
    answer->as.parts[place] = answer->as.parts[--answer->size];
    free(result->key);
    result->key = nullptr;
    result->key_size = 0;
    result->owner = nullptr;
  }
  orrery_free(answer);
  return result;
}

static bool ends_with(const char *text, const char *ending) {
  return strlen(text) >= strlen(ending) && strcmp(text + strlen(text) - strlen(ending), ending) == 0;
}

static orrery_outcome read_result(const question *asked, const orr_buffer *body, orrery_value **result) {
  bool lacks_memory;
  if (!asked->is_operation && ends_with(asked->path, "/metrics")) {
    if (!orr_is_utf8(body->bytes, body->size)) return ORRERY_BAD_ANSWER;
    *result = orrery_sized_text(body->bytes, body->size);
    return (*result)->flaw == ORR_SOUND ? ORRERY_OK : ORRERY_NO_MEMORY;
  }
  *result = orr_read_json(body->bytes, body->size, asked->is_operation, &lacks_memory);
  if (lacks_memory) return ORRERY_NO_MEMORY;
  if (orrery_kind_of(*result) != ORRERY_OBJECT) return ORRERY_BAD_ANSWER;
  if (asked->is_operation) *result = result_of(*result);
  return *result == nullptr ? ORRERY_BAD_ANSWER : ORRERY_OK;
}

static orrery_outcome attempt(const orrery_client *client, const question *asked, orrery_value **result,
                              orrery_error *error) {
  char head[head_bytes_max];
  orr_answer answer;
  orrery_value *value = nullptr;
  orr_clear_error(error);
  write_head(client, asked, head);
  orrery_outcome outcome = orr_exchange(&(orr_request){client, head, &asked->body}, &answer);
  orr_erase(head, sizeof head);
  bool is_success = outcome == ORRERY_OK && answer.status / 100 == 2;
  if (is_success) outcome = read_result(asked, &answer.body, &value);
  if (!is_success || outcome != ORRERY_OK) outcome = orr_explain(client, outcome, &answer, error);
  if (outcome == ORRERY_OK && result != nullptr) *result = value;
  else orrery_free(value);
  free(answer.body.bytes);
  return outcome;
}

static orrery_outcome ask(const orrery_client *client, const question *asked, orrery_value **result,
                          orrery_error *error) {
  long left_ms = client->wait_ms_max;
  for (int count = 1;; count++) {
    orrery_outcome outcome = attempt(client, asked, result, error);
    long wait_ms = outcome == ORRERY_TRY_LATER ? error->retry_after_ms : -1;
    if (wait_ms < 0 || wait_ms > left_ms || left_ms == 0 || count == attempts_max) return outcome;
    left_ms -= wait_ms;
    orr_sleep(wait_ms);
  }
}

/* It can neither leave the request's line, nor lead to another path. */
static bool is_path(const char *text) {
  return orr_is_name(text, "-._~:@!$&'()*+,;=/") && text[0] != '\0' && text[0] != '.' && strstr(text, "/.") == nullptr;
}

static bool begin(const orrery_client *client, orrery_value **result, orrery_error *error) {
  if (result != nullptr) *result = nullptr;
  orr_clear_error(error);
  if (client == nullptr) orr_fail(error, ORRERY_BAD_CALL, "the client is NULL: see the error of orrery_open");
  return client != nullptr;
}

orrery_outcome orrery_call(const orrery_client *client, const char *operation, const orrery_value *input,
                           orrery_value **result, orrery_error *error) {
  static const orrery_value no_fields = {ORRERY_OBJECT, ORR_SOUND, nullptr, nullptr, 0, 0, {false}};
  orrery_error unread;
  if (error == nullptr) error = &unread;
  if (!begin(client, result, error)) return error->outcome;
  if (!is_path(operation)) {
    return orr_fail(error, ORRERY_BAD_CALL, "the name of an operation is like chain.block, of at most 255 bytes");
  }
  if (input == nullptr) input = &no_fields;
  if (input->flaw == ORR_SOUND && input->kind != ORRERY_OBJECT) {
    return orr_fail(error, ORRERY_BAD_CALL, "the input must be an object: begin with orrery_object()");
  }
  char path[ORR_NAME_BYTES_MAX + 16];
  snprintf(path, sizeof path, "/v1/operations/%s", operation);
  question asked = {.method = "POST", .path = path, .is_operation = true};
  const char *field;
  orr_flaw flaw = orr_write_json(&asked.body, input, &field);
  if (flaw == ORR_SOUND) ask(client, &asked, result, error);
  else orr_explain_flaw(client, flaw, field, error);
  free(asked.body.bytes);
  return error->outcome;
}

static bool is_method(const char *word) {
  return word != nullptr && (strcmp(word, "GET") == 0 || strcmp(word, "POST") == 0 || strcmp(word, "DELETE") == 0);
}

orrery_outcome orrery_request(const orrery_client *client, const char *method, const char *path, orrery_value **result,
                              orrery_error *error) {
  orrery_error unread;
  if (error == nullptr) error = &unread;
  if (!begin(client, result, error)) return error->outcome;
  if (!is_method(method)) return orr_fail(error, ORRERY_BAD_CALL, "the method must be GET, POST or DELETE");
  if (!is_path(path) || path[0] != '/') {
    return orr_fail(error, ORRERY_BAD_CALL, "the path of a request is like /v1/status, of at most 255 bytes");
  }
  return ask(client, &(question){.method = method, .path = path}, result, error);
}
