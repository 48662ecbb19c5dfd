/*
 * Sends or receives one message through a mix client or a phone.
 *
 *   message http://127.0.0.1:7070 keys/control.token send mix-client-01 "Hello"
 *   message http://127.0.0.1:7070 keys/control.token receive
 */
#include <stdio.h>
#include <string.h>

#include "orrery.h"

static orrery_outcome send_text(const orrery_client *node, const char *to, const char *text, orrery_error *error) {
  orrery_value *input = orrery_object();
  orrery_set(input, "to", orrery_text(to));
  orrery_set(input, "text", orrery_text(text));
  orrery_outcome outcome = orrery_call(node, "send", input, nullptr, error);
  orrery_free(input);
  return outcome;
}

/* The node keeps a message until a call confirms it, so a program that dies before that loses nothing. */
static orrery_outcome print_and_confirm(const orrery_client *node, const orrery_value *message, orrery_error *error) {
  size_t size;
  const unsigned char *text = orrery_as_bytes(orrery_get(message, "text"), &size);
  if ((size > 0 && fwrite(text, 1, size, stdout) != size) || putchar('\n') == EOF || fflush(stdout) != 0) {
    snprintf(error->message, sizeof error->message, "the message cannot be printed, and stays with the node");
    return ORRERY_BAD_CALL;
  }
  const char *id = orrery_as_text(orrery_get(message, "id"), nullptr);
  orrery_value *input = orrery_set(orrery_object(), "after", orrery_text(id));
  orrery_outcome outcome = orrery_call(node, "receive", input, nullptr, error);
  orrery_free(input);
  return outcome;
}

static orrery_outcome receive_text(const orrery_client *node, orrery_error *error) {
  orrery_value *input = orrery_set(orrery_object(), "waitMs", orrery_number(9000));
  orrery_value *result = nullptr;
  const orrery_value *oldest;
  orrery_outcome outcome;
  do {
    orrery_free(result);
    outcome = orrery_call(node, "receive", input, &result, error);
    oldest = orrery_at(orrery_get(result, "messages"), 0);
  } while (outcome == ORRERY_OK && oldest == nullptr);
  if (outcome == ORRERY_OK) outcome = print_and_confirm(node, oldest, error);
  orrery_free(result);
  orrery_free(input);
  return outcome;
}

int main(int count, char **words) {
  bool sends = count == 6 && strcmp(words[3], "send") == 0;
  if (!sends && !(count == 4 && strcmp(words[3], "receive") == 0)) {
    fputs("usage: message ADDRESS TOKEN_FILE send NODE TEXT\n       message ADDRESS TOKEN_FILE receive\n", stderr);
    return 2;
  }
  orrery_error error;
  orrery_options options = orrery_defaults();
  options.token_file = words[2];
  orrery_client *node = orrery_open(words[1], &options, &error);
  orrery_outcome outcome = error.outcome;
  if (node != nullptr) outcome = sends ? send_text(node, words[4], words[5], &error) : receive_text(node, &error);
  orrery_close(node);
  if (outcome == ORRERY_OK) return 0;
  fprintf(stderr, "%s\n", error.message);
  if (sends && error.may_have_been_done) fputs("The message may still arrive.\n", stderr);
  return 1;
}
