/* Builds, reads and frees values. */
#include "orrery_private.h"

/* Stands for every value that could not be allocated, so that a failure never looks like an empty input. */
static const orrery_value unallocated = {ORRERY_ABSENT, ORR_NO_MEMORY, nullptr, nullptr, 0, 0, {false}};

/* No function writes to a value of the kind ORRERY_ABSENT. */
static orrery_value *no_memory(void) { return (orrery_value *)(uintptr_t)&unallocated; }

static bool is_allocated(const orrery_value *value) { return orrery_kind_of(value) != ORRERY_ABSENT; }

static bool has_parts(const orrery_value *value) {
  return orrery_kind_of(value) == ORRERY_LIST || orrery_kind_of(value) == ORRERY_OBJECT;
}

static orrery_value *make(orrery_kind kind) {
  orrery_value *value = calloc(1, sizeof *value);
  if (value == nullptr) return no_memory();
  value->kind = kind;
  return value;
}

static void spoil(orrery_value *value, orr_flaw flaw) {
  if (is_allocated(value) && value->flaw == ORR_SOUND) value->flaw = flaw;
}

static char *copy_of(const void *bytes, size_t size) {
  orr_buffer copy = {0};
  orr_append(&copy, bytes, size);
  return copy.bytes;
}

static orrery_value *make_copy(orrery_kind kind, const void *bytes, size_t size) {
  orrery_value *value = make(kind);
  if (!is_allocated(value)) return value;
  if (bytes == nullptr && size > 0) spoil(value, ORR_NULL_PART);
  else if ((value->as.bytes = copy_of(bytes, size)) == nullptr) spoil(value, ORR_NO_MEMORY);
  else value->size = size;
  return value;
}

orrery_value *orrery_null(void) { return make(ORRERY_NULL); }
orrery_value *orrery_list(void) { return make(ORRERY_LIST); }
orrery_value *orrery_object(void) { return make(ORRERY_OBJECT); }
orrery_value *orrery_bytes(const void *bytes, size_t size) { return make_copy(ORRERY_BYTES, bytes, size); }
orrery_value *orrery_sized_text(const char *text, size_t size) { return make_copy(ORRERY_TEXT, text, size); }
orrery_value *orrery_text(const char *text) { return orrery_sized_text(text, text == nullptr ? 1 : strlen(text)); }

orrery_value *orrery_bool(bool truth) {
  orrery_value *value = make(ORRERY_BOOL);
  if (is_allocated(value)) value->as.truth = truth;
  return value;
}

orrery_value *orrery_number(double number) {
  orrery_value *value = make(ORRERY_NUMBER);
  if (is_allocated(value)) value->as.number = number;
  return value;
}

/* The room for parts is the next power of two. */
static bool make_room(orrery_value *owner) {
  if ((owner->size & (owner->size - 1)) != 0) return true;
  orrery_value **parts = realloc(owner->as.parts, (owner->size == 0 ? 1 : 2 * owner->size) * sizeof *parts);
  if (parts != nullptr) owner->as.parts = parts;
  return parts != nullptr;
}

void orr_attach(orrery_value *owner, const char *key, size_t key_size, orrery_value *part) {
  bool fits = is_allocated(owner) && is_allocated(part) && make_room(owner);
  if (!fits || (key != nullptr && (part->key = copy_of(key, key_size)) == nullptr)) {
    spoil(owner, ORR_NO_MEMORY);
    orrery_free(part);
    return;
  }
  part->key_size = key_size;
  part->owner = owner;
  owner->as.parts[owner->size++] = part;
}

static bool is_within(const orrery_value *value, const orrery_value *whole) {
  while (value != nullptr && value != whole) value = value->owner;
  return value != nullptr;
}

/* Otherwise it spoils `owner`, and frees a part that belongs to nothing. */
static bool can_own(orrery_value *owner, orrery_kind kind, orrery_value *part) {
  if (part == nullptr) {
    spoil(owner, ORR_NULL_PART);
    return false;
  }
  if (part->owner != nullptr || is_within(owner, part)) {
    spoil(owner, ORR_OWNED_PART);
    return false;
  }
  if (orrery_kind_of(owner) == kind) return true;
  spoil(owner, ORR_WRONG_KIND);
  orrery_free(part);
  return false;
}

/* Of equal keys in JSON, the last one counts. Gives the number of fields if there is none. */
static size_t place_of(const orrery_value *object, const char *key) {
  size_t key_size = strlen(key);
  for (size_t place = object->size; place-- > 0;) {
    const orrery_value *field = object->as.parts[place];
    if (field->key_size == key_size && memcmp(field->key, key, key_size) == 0) return place;
  }
  return object->size;
}

orrery_value *orrery_set(orrery_value *object, const char *key, orrery_value *value) {
  if (key == nullptr) spoil(object, ORR_NULL_PART);
  if (!can_own(object, ORRERY_OBJECT, value)) return object;
  if (key == nullptr) key = "";
  size_t count = object->size, place = place_of(object, key);
  orr_attach(object, key, strlen(key), value);
  if (place < count && object->size > count) {
    orrery_value *replaced = object->as.parts[place];
    object->as.parts[place] = object->as.parts[--object->size];
    replaced->owner = nullptr;
    orrery_free(replaced);
  }
  return object;
}

orrery_value *orrery_add(orrery_value *list, orrery_value *value) {
  if (can_own(list, ORRERY_LIST, value)) orr_attach(list, nullptr, 0, value);
  return list;
}

/* It does not recurse, because a program may nest values deeper than its stack allows. */
void orrery_free(orrery_value *value) {
  if (!is_allocated(value) || value->owner != nullptr) return;
  while (value != nullptr) {
    if (has_parts(value) && value->size > 0) {
      value = value->as.parts[--value->size];
      continue;
    }
    orrery_value *owner = value->owner;
    if (has_parts(value)) free(value->as.parts);
    if (value->kind == ORRERY_TEXT || value->kind == ORRERY_BYTES) free(value->as.bytes);
    free(value->key);
    free(value);
    value = owner;
  }
}

orrery_kind orrery_kind_of(const orrery_value *value) { return value == nullptr ? ORRERY_ABSENT : value->kind; }

size_t orrery_count(const orrery_value *value) { return has_parts(value) ? value->size : 0; }

const orrery_value *orrery_at(const orrery_value *value, size_t place) {
  return place < orrery_count(value) ? value->as.parts[place] : nullptr;
}

const orrery_value *orrery_get(const orrery_value *object, const char *key) {
  return orrery_kind_of(object) == ORRERY_OBJECT && key != nullptr ? orrery_at(object, place_of(object, key)) : nullptr;
}

const char *orrery_key_at(const orrery_value *object, size_t place, size_t *size) {
  const orrery_value *field = orrery_at(object, place);
  if (size != nullptr) *size = field == nullptr ? 0 : field->key_size;
  return field == nullptr ? nullptr : field->key;
}

bool orrery_as_bool(const orrery_value *value, bool otherwise) {
  return orrery_kind_of(value) == ORRERY_BOOL ? value->as.truth : otherwise;
}

double orrery_as_number(const orrery_value *value, double otherwise) {
  return orrery_kind_of(value) == ORRERY_NUMBER ? value->as.number : otherwise;
}

static const char *bytes_of(const orrery_value *value, orrery_kind kind, size_t *size) {
  bool fits = orrery_kind_of(value) == kind;
  if (size != nullptr) *size = fits ? value->size : 0;
  return fits ? value->as.bytes : nullptr;
}

const char *orrery_as_text(const orrery_value *value, size_t *size) { return bytes_of(value, ORRERY_TEXT, size); }

const unsigned char *orrery_as_bytes(const orrery_value *value, size_t *size) {
  return (const unsigned char *)bytes_of(value, ORRERY_BYTES, size);
}
