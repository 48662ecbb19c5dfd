/* Growing buffers, and UTF-8. */
#include "orrery_private.h"

void orr_append(orr_buffer *buffer, const void *bytes, size_t size) {
  if (size > SIZE_MAX / 4 || buffer->size > SIZE_MAX / 4 - size) buffer->has_failed = true;
  if (buffer->has_failed) return;
  size_t needed = buffer->size + size + 1;
  if (needed > buffer->room) {
    size_t room = needed > 2 * buffer->room ? needed : 2 * buffer->room;
    char *grown = realloc(buffer->bytes, room);
    buffer->has_failed = grown == nullptr;
    if (buffer->has_failed) return;
    buffer->bytes = grown;
    buffer->room = room;
  }
  if (size > 0) memcpy(buffer->bytes + buffer->size, bytes, size);
  buffer->size += size;
  buffer->bytes[buffer->size] = '\0';
}

void orr_append_string(orr_buffer *buffer, const char *string) { orr_append(buffer, string, strlen(string)); }

/* RFC 3629 §4: the range of the second byte excludes overlong forms, surrogates, and all above U+10FFFF. */
size_t orr_character_size(const char *text, size_t size) {
  const unsigned char *bytes = (const unsigned char *)text;
  if (size == 0) return 0;
  if (bytes[0] < 0x80) return 1;
  if (bytes[0] < 0xc2 || bytes[0] > 0xf4) return 0;
  size_t length = bytes[0] < 0xe0 ? 2 : bytes[0] < 0xf0 ? 3 : 4;
  int least = bytes[0] == 0xe0 ? 0xa0 : bytes[0] == 0xf0 ? 0x90 : 0x80;
  int most = bytes[0] == 0xed ? 0x9f : bytes[0] == 0xf4 ? 0x8f : 0xbf;
  if (size < length || bytes[1] < least || bytes[1] > most) return 0;
  for (size_t at = 2; at < length; at++) {
    if ((bytes[at] & 0xc0) != 0x80) return 0;
  }
  return length;
}

bool orr_is_utf8(const char *text, size_t size) {
  for (size_t at = 0, length; at < size; at += length) {
    length = orr_character_size(text + at, size - at);
    if (length == 0) return false;
  }
  return true;
}

bool orr_needs_escape(char byte) { return (unsigned char)byte < 0x20 || byte == '"' || byte == '\\'; }

int orr_hex_digit(char digit) {
  if (digit >= '0' && digit <= '9') return digit - '0';
  if (digit >= 'a' && digit <= 'f') return digit - 'a' + 10;
  if (digit >= 'A' && digit <= 'F') return digit - 'A' + 10;
  return -1;
}
