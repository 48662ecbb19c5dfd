/* Writes values as JSON, with the API's escapes for bytes, numbers that are not finite, and keys that begin with $. */
#include "orrery_private.h"

#include <math.h>

static const char hex_digits[] = "0123456789abcdef";

static void write_hex(orr_buffer *json, unsigned char byte) {
  char digits[] = {hex_digits[byte >> 4], hex_digits[byte & 15]};
  orr_append(json, digits, sizeof digits);
}

static void write_escape(orr_buffer *json, char character) {
  static const char characters[] = "\"\\\b\f\n\r\t", letters[] = "\"\\bfnrt";
  const char *known = memchr(characters, character, sizeof characters - 1);
  orr_append_string(json, "\\");
  if (known != nullptr) {
    orr_append(json, &letters[known - characters], 1);
    return;
  }
  orr_append_string(json, "u00");
  write_hex(json, (unsigned char)character);
}

static orr_flaw write_text(orr_buffer *json, const char *opening, const char *text, size_t size) {
  if (!orr_is_utf8(text, size)) return ORR_NOT_UTF8;
  size_t written = 0;
  orr_append_string(json, opening);
  for (size_t at = 0; at < size; at++) {
    if (!orr_needs_escape(text[at])) continue;
    orr_append(json, text + written, at - written);
    write_escape(json, text[at]);
    written = at + 1;
  }
  orr_append(json, text + written, size - written);
  orr_append_string(json, "\"");
  return ORR_SOUND;
}

static void write_finite(orr_buffer *json, double number) {
  char text[64];
  for (int digits = 15; digits <= 17; digits++) {
    snprintf(text, sizeof text, "%.*g", digits, number == 0 ? 0 : number);
    if (strtod(text, nullptr) == number) break;
  }
  /* The locale's decimal point may be a comma, or have several bytes. */
  size_t whole = strspn(text, "0123456789+-e");
  orr_append(json, text, whole);
  if (text[whole] == '\0') return;
  orr_append_string(json, ".");
  orr_append_string(json, text + whole + strcspn(text + whole, "0123456789"));
}

static void write_number(orr_buffer *json, double number) {
  if (isnan(number)) orr_append_string(json, "{\"$number\":\"NaN\"}");
  else if (!isinf(number)) write_finite(json, number);
  else orr_append_string(json, number > 0 ? "{\"$number\":\"Infinity\"}" : "{\"$number\":\"-Infinity\"}");
}

static void write_bytes(orr_buffer *json, const orrery_value *value) {
  orr_append_string(json, "{\"$bytes\":\"");
  for (size_t at = 0; at < value->size; at++) write_hex(json, (unsigned char)value->as.bytes[at]);
  orr_append_string(json, "\"}");
}

static orr_flaw write_value(orr_buffer *json, const orrery_value *value, int levels, const char **field);

static orr_flaw write_part(orr_buffer *json, const orrery_value *part, int levels, const char **field) {
  if (part->key != nullptr) {
    orr_flaw flaw = write_text(json, part->key[0] == '$' ? "\"$" : "\"", part->key, part->key_size);
    if (flaw != ORR_SOUND) return flaw;
    orr_append_string(json, ":");
  }
  orr_flaw flaw = write_value(json, part, levels, field);
  if (flaw != ORR_SOUND && *field == nullptr) *field = part->key;
  return flaw;
}

static orr_flaw write_parts(orr_buffer *json, const orrery_value *value, int levels, const char **field) {
  if (levels == ORR_LEVELS_MAX) return ORR_TOO_DEEP;
  orr_append_string(json, value->kind == ORRERY_LIST ? "[" : "{");
  for (size_t place = 0; place < value->size; place++) {
    if (place > 0) orr_append_string(json, ",");
    orr_flaw flaw = write_part(json, value->as.parts[place], levels + 1, field);
    if (flaw != ORR_SOUND) return flaw;
  }
  orr_append_string(json, value->kind == ORRERY_LIST ? "]" : "}");
  return ORR_SOUND;
}

static orr_flaw write_value(orr_buffer *json, const orrery_value *value, int levels, const char **field) {
  if (value->flaw != ORR_SOUND) return value->flaw;
  if (value->kind == ORRERY_LIST || value->kind == ORRERY_OBJECT) return write_parts(json, value, levels, field);
  if (value->kind == ORRERY_TEXT) return write_text(json, "\"", value->as.bytes, value->size);
  if (value->kind == ORRERY_BYTES) write_bytes(json, value);
  else if (value->kind == ORRERY_NUMBER) write_number(json, value->as.number);
  else if (value->kind == ORRERY_BOOL) orr_append_string(json, value->as.truth ? "true" : "false");
  else orr_append_string(json, "null");
  return ORR_SOUND;
}

orr_flaw orr_write_json(orr_buffer *json, const orrery_value *value, const char **field) {
  *field = nullptr;
  orr_flaw flaw = value == nullptr ? ORR_NULL_PART : write_value(json, value, 0, field);
  return flaw == ORR_SOUND && json->has_failed ? ORR_NO_MEMORY : flaw;
}

char *orrery_to_json(const orrery_value *value) {
  orr_buffer json = {0};
  const char *field;
  if (orr_write_json(&json, value, &field) == ORR_SOUND) return json.bytes;
  free(json.bytes);
  return nullptr;
}
