/* Says how a request failed, as the other clients do. */
#include "orrery_private.h"

void orr_clear_error(orrery_error *error) { *error = (orrery_error){.retry_after_ms = -1}; }

orrery_outcome orr_fail(orrery_error *error, orrery_outcome outcome, const char *message) {
  snprintf(error->message, sizeof error->message, "%s", message);
  return error->outcome = outcome;
}

/* C0, DEL and C1, and the characters from U+2028 that break a line or turn its direction. */
static bool is_control(const unsigned char *bytes, size_t length) {
  if (length == 1) return bytes[0] < 0x20 || bytes[0] == 0x7f;
  if (length == 2) return bytes[0] == 0xc2 && bytes[1] < 0xa0;
  if (bytes[0] != 0xe2) return false;
  if (bytes[1] == 0x80) return bytes[2] >= 0xa8 && bytes[2] <= 0xae;
  return bytes[1] == 0x81 && bytes[2] >= 0xa6 && bytes[2] <= 0xa9;
}

/* Appends as many whole characters as fit, without control characters and without the token. */
static void show(const orrery_client *client, char *shown, size_t room, const char *text, size_t size) {
  size_t filled = strlen(shown), token_size = strlen(client->token);
  for (size_t at = 0, length; at < size; at += length) {
    const char *replacement = nullptr;
    length = orr_character_size(text + at, size - at);
    if (token_size > 0 && token_size <= size - at && memcmp(text + at, client->token, token_size) == 0) {
      replacement = "[token]";
      length = token_size;
    } else if (length == 0 || is_control((const unsigned char *)text + at, length)) {
      replacement = "\xef\xbf\xbd";
      if (length == 0) length = 1;
    }
    size_t added = replacement == nullptr ? length : strlen(replacement);
    if (filled + added >= room) break;
    memcpy(shown + filled, replacement == nullptr ? text + at : replacement, added);
    filled += added;
  }
  shown[filled] = '\0';
}

static void show_field(const orrery_client *client, char *shown, size_t room, const orrery_value *field) {
  size_t size;
  const char *text = orrery_as_text(field, &size);
  show(client, shown, room, text, size);
}

static void say(const orrery_client *client, orrery_error *error, const char *words) {
  show(client, error->message, sizeof error->message, words, strlen(words));
}

static void say_failed_checks(const orrery_client *client, orrery_error *error, const orrery_value *checks) {
  const char *before = " ";
  say(client, error, " fails the checks:");
  for (size_t place = 0; place < orrery_count(checks); place++) {
    const orrery_value *check = orrery_at(checks, place);
    if (orrery_as_bool(orrery_get(check, "passes"), false)) continue;
    say(client, error, before);
    show_field(client, error->message, sizeof error->message, orrery_get(check, "name"));
    before = ", ";
  }
}

static bool asks_to_repeat(int status, const orrery_value *problem) {
  const char *code = orrery_as_text(orrery_get(problem, "code"), nullptr);
  if (code == nullptr) return false;
  if (status == 429) return strcmp(code, "RATE_LIMITED") == 0;
  if (status == 409) return strcmp(code, "QUOTA_EXCEEDED") == 0;
  return status == 503 && strcmp(code, "BACKPRESSURE") == 0;
}

/* `problem` is NULL if the body is not that of a node. */
static orrery_outcome outcome_of(int status, const orrery_value *problem) {
  if (asks_to_repeat(status, problem)) return ORRERY_TRY_LATER;
  if (status == 401) return ORRERY_UNAUTHORIZED;
  if (status == 504) return ORRERY_OUTCOME_UNKNOWN;
  bool is_declined = status == 409 && problem != nullptr && orrery_get(problem, "code") == nullptr;
  return is_declined ? ORRERY_DECLINED : ORRERY_REFUSED;
}

static orrery_outcome explain_body(const orrery_client *client, const orrery_value *body, orrery_error *error) {
  const orrery_value *checks = orrery_get(body, "checks"), *message = orrery_get(body, "message");
  if (error->status == 503 && orrery_kind_of(checks) == ORRERY_LIST) {
    say_failed_checks(client, error, checks);
    error->may_have_been_done = false;
    return ORRERY_UNWELL;
  }
  const orrery_value *problem = orrery_kind_of(message) == ORRERY_TEXT ? body : nullptr;
  char words[64];
  snprintf(words, sizeof words, " refused: it answered with status %d", error->status);
  say(client, error, problem == nullptr ? words : " refused: ");
  show_field(client, error->message, sizeof error->message, message);
  show_field(client, error->code, sizeof error->code, orrery_get(problem, "code"));
  show_field(client, error->declined, sizeof error->declined, orrery_get(problem, "declined"));
  show_field(client, error->field, sizeof error->field, orrery_get(problem, "field"));
  orrery_outcome outcome = outcome_of(error->status, problem);
  error->may_have_been_done = error->status >= 500 && outcome != ORRERY_TRY_LATER;
  return outcome;
}

static orrery_outcome explain_refusal(const orrery_client *client, const orr_answer *answer, orrery_error *error) {
  bool lacks_memory;
  orrery_value *body = orr_read_json(answer->body.bytes, answer->body.size, false, &lacks_memory);
  orrery_outcome outcome = lacks_memory ? ORRERY_NO_MEMORY : explain_body(client, body, error);
  orrery_free(body);
  return outcome;
}

orrery_outcome orr_explain(const orrery_client *client, orrery_outcome outcome, const orr_answer *answer,
                           orrery_error *error) {
  error->status = answer->status;
  error->retry_after_ms = answer->retry_after_ms;
  error->may_have_been_done = answer->is_sent;
  say(client, error, "http://");
  say(client, error, client->authority);
  say(client, error, client->prefix);
  if (outcome == ORRERY_OK) outcome = explain_refusal(client, answer, error);
  if (outcome == ORRERY_NO_MEMORY) say(client, error, " cannot be heard: this process has too little memory");
  if (outcome == ORRERY_UNREACHABLE || outcome == ORRERY_NO_ANSWER) {
    say(client, error, " does not answer: ");
    say(client, error, answer->reason);
  }
  if (outcome == ORRERY_BAD_ANSWER) {
    char words[100];
    snprintf(words, sizeof words, " answers with more than %zu bytes: see answer_bytes_max", client->answer_bytes_max);
    say(client, error, answer->is_too_large ? words : " answers, but not as the API of an Orrery node does");
  }
  return error->outcome = outcome;
}

static const char *words_of(orr_flaw flaw) {
  if (flaw == ORR_NULL_PART) return "the input has NULL for a key, a text, bytes or a value";
  if (flaw == ORR_OWNED_PART) return "the input has a value with two owners, or one that holds itself";
  if (flaw == ORR_WRONG_KIND) return "the input was built by orrery_set on no object, or by orrery_add on no list";
  if (flaw == ORR_NOT_UTF8) return "the input has a text or key that is not UTF-8 (other data are for orrery_bytes)";
  return flaw == ORR_TOO_DEEP ? "the input has more than 128 levels" : "there is no memory for the input";
}

orrery_outcome orr_explain_flaw(const orrery_client *client, orr_flaw flaw, const char *field, orrery_error *error) {
  orr_fail(error, flaw == ORR_NO_MEMORY ? ORRERY_NO_MEMORY : ORRERY_BAD_CALL, words_of(flaw));
  if (field != nullptr) {
    show(client, error->field, sizeof error->field, field, strlen(field));
    say(client, error, ", in the field ");
    say(client, error, field);
  }
  return error->outcome;
}
