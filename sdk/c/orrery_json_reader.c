/* Reads JSON (RFC 8259) into values, and undoes the API's escapes. A function that fails returns NULL or false. */
#include "orrery_private.h"

#include <math.h>

typedef struct {
  const char *at, *end;
  bool has_escapes;
  bool lacks_memory;
} reader;

static bool take(reader *json, const char *word) {
  size_t size = strlen(word);
  if ((size_t)(json->end - json->at) < size || memcmp(json->at, word, size) != 0) return false;
  json->at += size;
  return true;
}

static void skip_space(reader *json) {
  while (json->at < json->end && memchr(" \t\n\r", *json->at, 4) != nullptr) json->at++;
}

static bool take_sign(reader *json, const char *sign) {
  skip_space(json);
  return take(json, sign);
}

static size_t skip_digits(reader *json) {
  const char *start = json->at;
  while (json->at < json->end && *json->at >= '0' && *json->at <= '9') json->at++;
  return (size_t)(json->at - start);
}

/* Frees the buffer that a value was made from, and notes if it lacked memory. */
static orrery_value *made_from(reader *json, orr_buffer *buffer, orrery_value *value) {
  json->lacks_memory |= buffer->has_failed;
  free(buffer->bytes);
  return value;
}

static bool read_exponent(reader *json, long long *exponent) {
  *exponent = 0;
  if (!take(json, "e") && !take(json, "E")) return true;
  bool is_negative = !take(json, "+") && take(json, "-");
  const char *digits = json->at;
  size_t count = skip_digits(json);
  for (size_t at = 0; at < count && *exponent < 1000000000000; at++) *exponent = 10 * *exponent + (digits[at] - '0');
  if (is_negative) *exponent = -*exponent;
  return count > 0;
}

/* strtod expects the locale's decimal point, so it gets 1.25 as 125e-2. */
static orrery_value *read_number(reader *json) {
  const char *start = json->at;
  take(json, "-");
  if (!take(json, "0") && skip_digits(json) == 0) return nullptr;
  const char *point = json->at;
  size_t decimals = 0;
  if (take(json, ".") && (decimals = skip_digits(json)) == 0) return nullptr;
  long long exponent;
  if (!read_exponent(json, &exponent)) return nullptr;
  char ending[32];
  snprintf(ending, sizeof ending, "e%lld", exponent - (long long)decimals);
  orr_buffer text = {0};
  orr_append(&text, start, (size_t)(point - start));
  if (decimals > 0) orr_append(&text, point + 1, decimals);
  orr_append_string(&text, ending);
  return made_from(json, &text, text.has_failed ? nullptr : orrery_number(strtod(text.bytes, nullptr)));
}

/* Reads \uXXXX, or gives -1. */
static long read_unit(reader *json) {
  if (!take(json, "\\u") || json->end - json->at < 4) return -1;
  long unit = 0;
  for (int count = 0; count < 4; count++) {
    int digit = orr_hex_digit(*json->at++);
    if (digit < 0) return -1;
    unit = 16 * unit + digit;
  }
  return unit;
}

static long read_code_point(reader *json) {
  long high = read_unit(json);
  if (high < 0xd800 || high > 0xdfff) return high;
  reader ahead = *json;
  long low = read_unit(&ahead);
  if (high > 0xdbff || low < 0xdc00 || low > 0xdfff) return 0xfffd;
  json->at = ahead.at;
  return 0x10000 + ((high - 0xd800) << 10) + (low - 0xdc00);
}

static void append_utf8(orr_buffer *text, long point) {
  static const unsigned char marks[] = {0, 0, 0xc0, 0xe0, 0xf0};
  size_t size = point < 0x80 ? 1 : point < 0x800 ? 2 : point < 0x10000 ? 3 : 4;
  unsigned char bytes[4];
  for (size_t at = size - 1; at > 0; at--, point >>= 6) bytes[at] = (unsigned char)(0x80 | (point & 0x3f));
  bytes[0] = (unsigned char)(marks[size] | point);
  orr_append(text, bytes, size);
}

static bool read_escape(reader *json, orr_buffer *text) {
  static const char letters[] = "\"\\/bfnrt", characters[] = "\"\\/\b\f\n\r\t";
  if (json->end - json->at < 2 || json->at[0] != '\\') return false;
  const char *known = memchr(letters, json->at[1], sizeof letters - 1);
  if (known != nullptr) json->at += 2;
  long point = known != nullptr ? characters[known - letters] : read_code_point(json);
  if (point >= 0) append_utf8(text, point);
  return point >= 0;
}

static bool read_string(reader *json, orr_buffer *text) {
  if (!take_sign(json, "\"")) return false;
  do {
    const char *start = json->at;
    while (json->at < json->end && !orr_needs_escape(*json->at)) json->at++;
    orr_append(text, start, (size_t)(json->at - start));
    if (take(json, "\"")) return !text->has_failed;
  } while (read_escape(json, text));
  return false;
}

static orrery_value *read_text(reader *json) {
  orr_buffer text = {0};
  orrery_value *value = read_string(json, &text) ? orrery_sized_text(text.bytes, text.size) : nullptr;
  return made_from(json, &text, value);
}

static bool equals(const orr_buffer *text, const char *word) {
  return text->size == strlen(word) && memcmp(text->bytes, word, text->size) == 0;
}

/* Overwrites the digits. */
static orrery_value *bytes_in(orr_buffer *digits) {
  if (digits->size % 2 != 0 || strspn(digits->bytes, "0123456789abcdef") != digits->size) return nullptr;
  unsigned char *bytes = (unsigned char *)digits->bytes;
  for (size_t at = 0; at < digits->size; at += 2) {
    bytes[at / 2] = (unsigned char)(16 * orr_hex_digit(digits->bytes[at]) + orr_hex_digit(digits->bytes[at + 1]));
  }
  return orrery_bytes(bytes, digits->size / 2);
}

static orrery_value *number_in(const orr_buffer *word) {
  if (equals(word, "NaN")) return orrery_number((double)NAN);
  if (equals(word, "Infinity")) return orrery_number(HUGE_VAL);
  return equals(word, "-Infinity") ? orrery_number(-HUGE_VAL) : nullptr;
}

/* Reads the rest of an object whose first key has a single $. */
static orrery_value *read_tagged(reader *json, const orr_buffer *tag) {
  orr_buffer text = {0};
  orrery_value *value = nullptr;
  if (read_string(json, &text) && take_sign(json, "}")) {
    if (equals(tag, "$bytes")) value = bytes_in(&text);
    if (equals(tag, "$number")) value = number_in(&text);
  }
  return made_from(json, &text, value);
}

static orrery_value *read_value(reader *json, int levels);

static bool read_part(reader *json, int levels, orrery_value *owner, const char *key, size_t key_size) {
  orrery_value *part = levels < ORR_LEVELS_MAX ? read_value(json, levels + 1) : nullptr;
  if (part != nullptr) orr_attach(owner, key, key_size, part);
  json->lacks_memory |= owner->flaw != ORR_SOUND;
  return part != nullptr && !json->lacks_memory;
}

static orrery_value *closed_by(reader *json, const char *sign, bool is_sound, orrery_value *value) {
  if (is_sound && take_sign(json, sign)) return value;
  orrery_free(value);
  return nullptr;
}

static orrery_value *read_list(reader *json, int levels) {
  orrery_value *list = orrery_list();
  if (take_sign(json, "]")) return closed_by(json, "", levels < ORR_LEVELS_MAX, list);
  bool is_sound;
  do is_sound = read_part(json, levels, list, nullptr, 0);
  while (is_sound && take_sign(json, ","));
  return closed_by(json, "]", is_sound, list);
}

static orrery_value *read_object(reader *json, int levels) {
  orrery_value *object = orrery_object(), *tagged = nullptr;
  if (take_sign(json, "}")) return closed_by(json, "", levels < ORR_LEVELS_MAX, object);
  orr_buffer key = {0};
  bool is_sound;
  do {
    key.size = 0;
    is_sound = read_string(json, &key) && take_sign(json, ":");
    size_t escapes = is_sound && json->has_escapes && key.bytes[0] == '$' ? 1 : 0;
    if (escapes == 1 && key.bytes[1] != '$') {
      if (orrery_count(object) == 0) tagged = read_tagged(json, &key);
      is_sound = false;
    }
    is_sound = is_sound && read_part(json, levels, object, key.bytes + escapes, key.size - escapes);
  } while (is_sound && take_sign(json, ","));
  object = closed_by(json, "}", is_sound, object);
  return made_from(json, &key, tagged != nullptr ? tagged : object);
}

static orrery_value *read_any(reader *json, int levels) {
  if (take_sign(json, "{")) return read_object(json, levels);
  if (take(json, "[")) return read_list(json, levels);
  if (take(json, "null")) return orrery_null();
  if (take(json, "true")) return orrery_bool(true);
  if (take(json, "false")) return orrery_bool(false);
  return json->at < json->end && *json->at == '"' ? read_text(json) : read_number(json);
}

static orrery_value *read_value(reader *json, int levels) {
  orrery_value *value = read_any(json, levels);
  json->lacks_memory |= value != nullptr && value->flaw != ORR_SOUND;
  if (!json->lacks_memory) return value;
  orrery_free(value);
  return nullptr;
}

orrery_value *orr_read_json(const char *text, size_t size, bool has_escapes, bool *lacks_memory) {
  *lacks_memory = false;
  if (text == nullptr || !orr_is_utf8(text, size)) return nullptr;
  reader json = {text, text + size, has_escapes, false};
  orrery_value *value = read_value(&json, 0);
  *lacks_memory = json.lacks_memory;
  skip_space(&json);
  if (json.at == json.end) return value;
  orrery_free(value);
  return nullptr;
}

orrery_value *orrery_from_json(const char *json, size_t size) {
  bool lacks_memory;
  return orr_read_json(json, size, true, &lacks_memory);
}
