/**
 * Values by name, for the few names that every event looks up: kinds of messages, timers, protocols.
 *
 * Such names stand in the source, so that equal ones are one object and comparing them is one instruction, where a Map calls into
 * the engine. The first names are therefore searched in a list, and only further ones in a Map.
 */

interface Entry<Value> {
  readonly name: string;
  readonly value: Value;
  next: Entry<Value> | undefined;
}

const listedMax = 8;

export class NameTable<Value> {
  #first: Entry<Value> | undefined;
  #further: Map<string, Value> | undefined;

  get(name: string): Value | undefined {
    for (let entry = this.#first; entry !== undefined; entry = entry.next) if (entry.name === name) return entry.value;
    return this.#further?.get(name);
  }

  /** Adds a name that is not there yet, and returns its value. */
  add(name: string, value: Value): Value {
    let last = this.#first;
    let listed = 1;
    for (; last?.next !== undefined; last = last.next) listed += 1;
    if (last === undefined) this.#first = { name, value, next: undefined };
    else if (listed < listedMax) last.next = { name, value, next: undefined };
    else (this.#further ??= new Map()).set(name, value);
    return value;
  }

  /** Names and values in the order in which they were added. */
  entries(): [name: string, value: Value][] {
    const entries: [string, Value][] = [];
    for (let entry = this.#first; entry !== undefined; entry = entry.next) entries.push([entry.name, entry.value]);
    return this.#further === undefined ? entries : [...entries, ...this.#further];
  }

  values(): Value[] {
    const values: Value[] = [];
    for (let entry = this.#first; entry !== undefined; entry = entry.next) values.push(entry.value);
    return this.#further === undefined ? values : [...values, ...this.#further.values()];
  }
}

/** The same text as the one object that the engine keeps for names of fields, which is the fastest to compare and to look up. */
export function interned(text: string): string {
  const holder = Object.create(null) as Record<string, boolean>;
  holder[text] = true;
  return Object.keys(holder)[0]!;
}
