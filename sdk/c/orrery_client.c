/* Makes clients. No message repeats an argument, because a token may have been given in its place. */
#include "orrery_private.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

enum { day_ms = 86400000 };

void orr_erase(void *secret, size_t size) {
  for (volatile unsigned char *bytes = secret; size > 0;) bytes[--size] = 0;
}

bool orr_is_name(const char *text, const char *signs) {
  if (text == nullptr || strlen(text) > ORR_NAME_BYTES_MAX) return false;
  for (; *text != '\0'; text++) {
    bool is_letter = (*text >= 'a' && *text <= 'z') || (*text >= 'A' && *text <= 'Z');
    if (!is_letter && !(*text >= '0' && *text <= '9') && strchr(signs, *text) == nullptr) return false;
  }
  return true;
}

static bool take_port(orrery_client *client, const char *rest) {
  if (rest[0] == '\0') rest = ":80";
  size_t digits = strlen(rest + 1);
  if (rest[0] != ':' || digits >= sizeof client->port || strspn(rest + 1, "0123456789") != digits) return false;
  memcpy(client->port, rest + 1, digits);
  long port = strtol(client->port, nullptr, 10);
  return port >= 1 && port <= 65535;
}

/* The client is all zeros, so each copy ends with one. */
static bool take_address(orrery_client *client, const char *address) {
  if (!orr_is_name(address, "-._~:/[]") || strncmp(address, "http://", 7) != 0) return false;
  const char *authority = address + 7, *path = authority + strcspn(authority, "/");
  size_t path_size = strlen(path);
  while (path_size > 0 && path[path_size - 1] == '/') path_size--;
  memcpy(client->prefix, path, path_size);
  memcpy(client->authority, authority, (size_t)(path - authority));
  bool is_ipv6 = authority[0] == '[';
  const char *host = client->authority + is_ipv6, *rest = host + strcspn(host, is_ipv6 ? "[]" : "[]:");
  memcpy(client->host, host, (size_t)(rest - host));
  return rest > host && (!is_ipv6 || rest[0] == ']') && take_port(client, rest + is_ipv6);
}

/* The white space around a token is no part of it. */
static bool take_token(orrery_client *client, const char *token, size_t size) {
  if (size > ORR_TOKEN_BYTES_MAX) return false;
  while (size > 0 && memchr(" \t\r\n", token[size - 1], 4) != nullptr) size--;
  for (; size > 0 && memchr(" \t\r\n", token[0], 4) != nullptr; size--) token++;
  for (size_t at = 0; at < size; at++) {
    if (token[at] < ' ' || token[at] > '~') return false;
  }
  memcpy(client->token, token, size);
  return true;
}

/* Gives errno, or 0. It avoids stdio, whose buffer would keep the token. */
static int read_file(const char *path, char *bytes, size_t room, size_t *size) {
  int file = open(path, O_RDONLY | O_CLOEXEC), failure = 0;
  if (file < 0) return errno;
  while (*size < room && failure == 0) {
    ssize_t count = read(file, bytes + *size, room - *size);
    if (count == 0) break;
    if (count > 0) *size += (size_t)count;
    else if (errno != EINTR) failure = errno;
  }
  close(file);
  return failure;
}

static orrery_outcome take_token_file(orrery_client *client, const char *path, orrery_error *error) {
  char token[ORR_TOKEN_BYTES_MAX + 1], words[100], message[200];
  size_t size = 0;
  int failure = read_file(path, token, sizeof token, &size);
  bool is_token = failure == 0 && take_token(client, token, size) && client->token[0] != '\0';
  orr_erase(token, sizeof token);
  if (is_token) return ORRERY_OK;
  if (failure == 0) return orr_fail(error, ORRERY_BAD_CALL, "token_file must hold one line of 1 to 4,096 ASCII bytes");
  orr_describe_errno(failure, words, sizeof words);
  snprintf(message, sizeof message, "token_file cannot be read: %s", words);
  return orr_fail(error, ORRERY_BAD_CALL, message);
}

/* Gives what is wrong, or NULL. */
static const char *take_options(orrery_client *client, const char *address, const orrery_options *options) {
  if (address != nullptr && strncmp(address, "https://", 8) == 0) {
    return "this library speaks only plain HTTP: give the http:// address of a local tunnel, such as ssh -L or stunnel";
  }
  if (!take_address(client, address)) return "the address of a node is like http://127.0.0.1:7070";
  if (options->timeout_ms < 1 || options->timeout_ms > day_ms) {
    return "timeout_ms must be from 1 to 86,400,000: begin with orrery_defaults()";
  }
  if (options->wait_ms_max < 0 || options->wait_ms_max >= day_ms) return "wait_ms_max must be from 0 to 86,399,999";
  if (options->answer_bytes_max == 0) return "answer_bytes_max must be above 0: begin with orrery_defaults()";
  if (options->token != nullptr && options->token_file != nullptr) return "give either token or token_file";
  if (options->token != nullptr && !take_token(client, options->token, strlen(options->token))) {
    return "the token must be printable ASCII, without a line break, and at most 4,096 bytes";
  }
  client->timeout_ms = options->timeout_ms;
  client->wait_ms_max = options->wait_ms_max;
  client->answer_bytes_max = options->answer_bytes_max;
  return nullptr;
}

orrery_options orrery_defaults(void) {
  return (orrery_options){.timeout_ms = 12000, .wait_ms_max = 30000, .answer_bytes_max = 4 << 20};
}

static orrery_outcome set_up(orrery_client *client, const char *address, orrery_options options, orrery_error *error) {
  if (client == nullptr) return orr_fail(error, ORRERY_NO_MEMORY, "there is no memory for a client");
  const char *mistake = take_options(client, address, &options);
  if (mistake != nullptr) return orr_fail(error, ORRERY_BAD_CALL, mistake);
  return options.token_file == nullptr ? ORRERY_OK : take_token_file(client, options.token_file, error);
}

orrery_client *orrery_open(const char *address, const orrery_options *options, orrery_error *error) {
  orrery_error unread;
  if (error == nullptr) error = &unread;
  orr_clear_error(error);
  orrery_client *client = calloc(1, sizeof *client);
  if (set_up(client, address, options == nullptr ? orrery_defaults() : *options, error) == ORRERY_OK) return client;
  orrery_close(client);
  return nullptr;
}

void orrery_close(orrery_client *client) {
  if (client != nullptr) orr_erase(client->token, sizeof client->token);
  free(client);
}
