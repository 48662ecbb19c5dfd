/** Gives each session its own `currval`, prepared statements, cursors and random seed in the one backend. */
import type { Internals, Variable } from './internals.ts';
import type { Loaded, Session } from './session.ts';
import { Unsupported } from './unsupported.ts';

type Values = Map<Variable, Uint8Array>;

/** Exchanges static variables of PostgreSQL whenever another session enters. The backend must be idle then. */
export class SessionVariables {
  /** Whether some SQL has named a seed. Until then no client can tell that `random()` is shared. */
  mayBeSeeded = false;
  readonly #internals: Internals;
  readonly #slots = new Map<Session, { values: Values; loaded: Loaded }>();
  /** The values of closed sessions. They point to memory, which the next session empties and uses. */
  readonly #spare: Values[] = [];
  /** The values of the session that is in the backend. */
  #present: Values = new Map();
  /** The schema of temporary objects, while it is hidden from a session that does not own them. */
  #hiddenSchema: Uint8Array | undefined;

  constructor(internals: Internals) {
    this.#internals = internals;
  }

  /** Returns the session's prepared statements in this backend. `objectOwner` has temporary objects. */
  enter(session: Session, objectOwner: Session | undefined): Loaded {
    const isNew = !this.#slots.has(session);
    if (isNew) {
      this.#slots.set(session, {
        values: this.#spare.pop() ?? new Map(),
        loaded: { statements: new Map(), hasEntered: false },
      });
    }
    const { values, loaded } = this.#slots.get(session)!;

    const names: Variable[] = ['statements', 'sequences', 'portals', ...(this.mayBeSeeded ? ['random' as const] : [])];
    if (values !== this.#present) {
      for (const name of names) this.#present.set(name, this.#internals.swap(name, values.get(name)));
    }
    if (isNew && this.mayBeSeeded) this.#internals.swap('random');
    this.#present = values;
    this.#hideSchema((objectOwner ?? session) !== session);
    return loaded;
  }

  #hideSchema(isHidden: boolean): void {
    if (this.#hiddenSchema !== undefined) {
      const made = this.#internals.swap('temporarySchema', this.#hiddenSchema);
      if (made.some((byte) => byte !== 0)) refuseSecondOwner();
    }
    this.#hiddenSchema = isHidden ? this.#internals.swap('temporarySchema') : undefined;
  }

  release(session: Session): void {
    const slot = this.#slots.get(session);
    if (slot !== undefined) this.#spare.push(slot.values);
    this.#slots.delete(session);
  }
}

/** Refuses the temporary objects of a second session, since a backend has only one schema for them. */
export function refuseSecondOwner(): never {
  throw new Unsupported('temporary tables or held cursors of two connections', 'use ON COMMIT DROP');
}
