/* One exchange of HTTP/1.1 (RFC 9112) within one deadline. A function that fails sets the outcome and gives false. */
#include "orrery_private.h"

#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#ifndef MSG_NOSIGNAL
#define MSG_NOSIGNAL 0
#endif
#ifndef SOCK_CLOEXEC
#define SOCK_CLOEXEC 0
#endif

enum { head_bytes_max = 16384, retry_after_seconds_max = 86400 };

typedef struct {
  const orrery_client *client;
  orr_answer *answer;
  orrery_outcome outcome;
  int socket;
  long long deadline_ms;
  bool has_ended;
  char arrived[8192];
  size_t taken, filled;
  char line[head_bytes_max];
  size_t line_bytes_left;
} exchange;

/* How the end of a body is known. Without either, the connection ends it. */
typedef struct {
  bool is_chunked, has_length;
  size_t length;
} framing;

static long long now_ms(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return 1000LL * now.tv_sec + now.tv_nsec / 1000000;
}

void orr_sleep(long ms) {
  struct timespec left = {.tv_sec = ms / 1000, .tv_nsec = ms % 1000 * 1000000};
  while (nanosleep(&left, &left) != 0 && errno == EINTR) continue;
}

void orr_describe_errno(int number, char *words, size_t room) {
  if (strerror_r(number, words, room) != 0) snprintf(words, room, "error %d", number);
}

static bool lose(exchange *http, const char *reason) {
  snprintf(http->answer->reason, sizeof http->answer->reason, "%s", reason);
  http->outcome = http->answer->is_sent ? ORRERY_NO_ANSWER : ORRERY_UNREACHABLE;
  return false;
}

static bool lose_by_errno(exchange *http, int number) {
  char words[100];
  orr_describe_errno(number, words, sizeof words);
  return lose(http, words);
}

static bool reject(exchange *http) {
  http->outcome = ORRERY_BAD_ANSWER;
  return false;
}

static bool should_repeat(int number) { return number == EINTR || number == EAGAIN || number == EWOULDBLOCK; }

/* Gives the events that happened, or 0. */
static int wait_for(exchange *http, short events) {
  for (long long left_ms; (left_ms = http->deadline_ms - now_ms()) > 0;) {
    struct pollfd watched = {.fd = http->socket, .events = events};
    int ready = poll(&watched, 1, left_ms > 60000 ? 60000 : (int)left_ms);
    if (ready > 0) return watched.revents;
    if (ready < 0 && !should_repeat(errno)) return lose_by_errno(http, errno);
  }
  char words[64];
  snprintf(words, sizeof words, "no response within %ld ms", http->client->timeout_ms);
  return lose(http, words);
}

static bool connect_to(exchange *http, const struct addrinfo *address) {
  if (http->socket >= 0) close(http->socket);
  http->socket = socket(address->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (http->socket < 0) return lose_by_errno(http, errno);
  if (fcntl(http->socket, F_SETFD, FD_CLOEXEC) < 0) return lose_by_errno(http, errno);
  if (fcntl(http->socket, F_SETFL, O_NONBLOCK) < 0) return lose_by_errno(http, errno);
#ifdef SO_NOSIGPIPE
  setsockopt(http->socket, SOL_SOCKET, SO_NOSIGPIPE, &(int){1}, sizeof(int));
#endif
  if (connect(http->socket, address->ai_addr, address->ai_addrlen) == 0) return true;
  if (errno != EINPROGRESS && errno != EINTR) return lose_by_errno(http, errno);
  if (!wait_for(http, POLLOUT)) return false;
  int failure = 0;
  socklen_t size = sizeof failure;
  if (getsockopt(http->socket, SOL_SOCKET, SO_ERROR, &failure, &size) != 0) failure = errno;
  return failure == 0 || lose_by_errno(http, failure);
}

static bool connect_to_host(exchange *http) {
  struct addrinfo *addresses, hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV};
  int failure = getaddrinfo(http->client->host, http->client->port, &hints, &addresses);
  if (failure != 0) return lose(http, gai_strerror(failure));
  bool is_connected = false;
  for (const struct addrinfo *one = addresses; one != nullptr && !is_connected; one = one->ai_next) {
    is_connected = connect_to(http, one);
  }
  freeaddrinfo(addresses);
  return is_connected;
}

/* A node may refuse a large request before it has read it. Sending then stops, and reading finds out what happened. */
static bool send_all(exchange *http, const char *bytes, size_t size) {
  while (size > 0) {
    int events = wait_for(http, POLLIN | POLLOUT);
    if (events != POLLOUT) return events != 0;
    ssize_t sent = send(http->socket, bytes, size, MSG_NOSIGNAL);
    if (sent < 0 && !should_repeat(errno)) return true;
    if (sent < 0) continue;
    bytes += sent;
    size -= (size_t)sent;
  }
  return true;
}

/* Waits until there is a byte to take. */
static bool fill(exchange *http) {
  while (http->taken == http->filled) {
    if (!wait_for(http, POLLIN)) return false;
    ssize_t size = recv(http->socket, http->arrived, sizeof http->arrived, 0);
    if (size < 0 && should_repeat(errno)) continue;
    if (size < 0) return lose_by_errno(http, errno);
    http->has_ended = size == 0;
    if (http->has_ended) return lose(http, "the connection ended before the answer did");
    http->taken = 0;
    http->filled = (size_t)size;
  }
  return true;
}

/* Gives the line in lower case, without the white space at its end. */
static bool read_line(exchange *http) {
  size_t size = 0;
  for (;;) {
    if (http->line_bytes_left == 0) return reject(http);
    if (!fill(http)) return false;
    http->line_bytes_left--;
    char byte = http->arrived[http->taken++];
    if (byte == '\0') return reject(http);
    if (byte == '\n') break;
    http->line[size++] = byte >= 'A' && byte <= 'Z' ? (char)(byte - 'A' + 'a') : byte;
  }
  while (size > 0 && strchr(" \t\r", http->line[size - 1]) != nullptr) size--;
  http->line[size] = '\0';
  return true;
}

/* Gives what follows the digits, or NULL if there are none. A number that is too large becomes SIZE_MAX. */
static const char *number_in(const char *text, int base, size_t *number) {
  const char *at = text;
  *number = 0;
  for (int digit; (digit = orr_hex_digit(*at)) >= 0 && digit < base; at++) {
    *number = *number >= SIZE_MAX / 16 ? SIZE_MAX : *number * (size_t)base + (size_t)digit;
  }
  return at == text ? nullptr : at;
}

static bool is_decimal(const char *text, size_t *number) {
  const char *end = number_in(text, 10, number);
  return end != nullptr && *end == '\0';
}

static bool read_status(exchange *http) {
  if (!read_line(http)) return false;
  const char *line = http->line;
  if (strncmp(line, "http/1.1 ", 9) != 0 && strncmp(line, "http/1.0 ", 9) != 0) return reject(http);
  size_t status;
  if (number_in(line + 9, 10, &status) != line + 12 || status < 100) return reject(http);
  http->answer->status = (int)status;
  return line[12] == ' ' || line[12] == '\0' || reject(http);
}

static bool take_header(exchange *http, framing *frame) {
  char *value = strchr(http->line, ':');
  if (value == nullptr) return reject(http);
  *value++ = '\0';
  value += strspn(value, " \t");
  size_t number;
  if (strcmp(http->line, "content-length") == 0) {
    if (frame->has_length || !is_decimal(value, &frame->length)) return reject(http);
    frame->has_length = true;
  } else if (strcmp(http->line, "transfer-encoding") == 0) {
    if (frame->is_chunked || strcmp(value, "chunked") != 0) return reject(http);
    frame->is_chunked = true;
  } else if (strcmp(http->line, "retry-after") == 0 && is_decimal(value, &number)) {
    http->answer->retry_after_ms = 1000L * (number > retry_after_seconds_max ? retry_after_seconds_max : (long)number);
  }
  return !(frame->has_length && frame->is_chunked) || reject(http);
}

static bool read_head(exchange *http, framing *frame) {
  *frame = (framing){0};
  if (!read_status(http)) return false;
  while (read_line(http)) {
    if (http->line[0] == '\0') return true;
    if (!take_header(http, frame)) return false;
  }
  return false;
}

static bool read_bytes(exchange *http, size_t size) {
  orr_buffer *body = &http->answer->body;
  http->answer->is_too_large = size > http->client->answer_bytes_max - body->size;
  if (http->answer->is_too_large) return reject(http);
  while (size > 0 && !body->has_failed) {
    if (!fill(http)) return false;
    size_t part = http->filled - http->taken < size ? http->filled - http->taken : size;
    orr_append(body, http->arrived + http->taken, part);
    http->taken += part;
    size -= part;
  }
  if (body->has_failed) http->outcome = ORRERY_NO_MEMORY;
  return !body->has_failed;
}

/* The body is whole with its last chunk, so trailers are not read. */
static bool read_chunks(exchange *http) {
  for (;;) {
    size_t size;
    http->line_bytes_left = head_bytes_max;
    if (!read_line(http)) return false;
    const char *end = number_in(http->line, 16, &size);
    if (end == nullptr || (*end != '\0' && *end != ';')) return reject(http);
    if (size == 0) return true;
    if (!read_bytes(http, size) || !read_line(http)) return false;
    if (http->line[0] != '\0') return reject(http);
  }
}

static bool read_answer(exchange *http) {
  framing frame;
  http->line_bytes_left = head_bytes_max;
  do {
    if (!read_head(http, &frame)) return false;
  } while (http->answer->status < 200);
  if (http->answer->status == 204 || http->answer->status == 304) return true;
  if (frame.is_chunked) return read_chunks(http);
  if (frame.has_length) return read_bytes(http, frame.length);
  while (fill(http)) {
    if (!read_bytes(http, http->filled - http->taken)) return false;
  }
  return http->has_ended;
}

static bool converse(exchange *http, const orr_request *request) {
  if (!connect_to_host(http)) return false;
  http->answer->is_sent = true;
  if (!send_all(http, request->head, strlen(request->head))) return false;
  return send_all(http, request->body->bytes, request->body->size) && read_answer(http);
}

orrery_outcome orr_exchange(const orr_request *request, orr_answer *answer) {
  *answer = (orr_answer){.retry_after_ms = -1};
  /* It is too large for the stack of a small thread. */
  exchange *http = calloc(1, sizeof *http);
  if (http == nullptr) return ORRERY_NO_MEMORY;
  http->client = request->client;
  http->answer = answer;
  http->socket = -1;
  http->deadline_ms = now_ms() + http->client->timeout_ms;
  orrery_outcome outcome = converse(http, request) ? ORRERY_OK : http->outcome;
  if (http->socket >= 0) close(http->socket);
  free(http);
  return outcome;
}
