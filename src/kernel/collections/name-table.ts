/**
 * Values by name, for the few names that every event looks up: kinds of messages, timers, protocols.
 *
 * Such names are in the source, so that equal ones are one object and comparing them is one instruction, where a Map
 * calls into the engine. The first three names are therefore in the table's own fields, and only further ones in a Map.
 */

export class NameTable<Value> {
  #size = 0;
  #firstName = '';
  #first: Value | undefined;
  #secondName = '';
  #second: Value | undefined;
  #thirdName = '';
  #third: Value | undefined;
  #further: Map<string, Value> | undefined;

  get size(): number {
    return this.#size;
  }

  get(name: string): Value | undefined {
    if (name === this.#firstName) return this.#first;
    if (name === this.#secondName) return this.#second;
    return name === this.#thirdName ? this.#third : this.#further?.get(name);
  }

  /** Adds a name that is not there yet, and returns its value. */
  add(name: string, value: Value): Value {
    this.#size += 1;
    if (this.#size === 1) {
      this.#firstName = name;
      this.#first = value;
    } else if (this.#size === 2) {
      this.#secondName = name;
      this.#second = value;
    } else if (this.#size === 3) {
      this.#thirdName = name;
      this.#third = value;
    } else {
      (this.#further ??= new Map()).set(name, value);
    }
    return value;
  }

  /** Values in the order in which they were added. */
  values(): Value[] {
    const own = [this.#first!, this.#second!, this.#third!];
    return this.#further === undefined ? own.slice(0, this.#size) : [...own, ...this.#further.values()];
  }

  entries(): [name: string, value: Value][] {
    const names = [this.#firstName, this.#secondName, this.#thirdName, ...(this.#further?.keys() ?? [])];
    return this.values().map((value, place) => [names[place]!, value]);
  }
}

/** The interned copy of a string, which is the fastest to compare and look up. */
export function intern(text: string): string {
  const holder = Object.create(null) as Record<string, boolean>;
  holder[text] = true;
  return Object.keys(holder)[0]!;
}
