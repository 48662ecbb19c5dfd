/**
 * What an exploration found out about each property: the first violation or witness.
 *
 * Properties of kind `eventually` do not depend on single states; liveness.ts judges them.
 */
import { aBoolean, checkAnswer } from '../kernel/user-code/user-calls.ts';
import type { Model, ModelProperty } from './model.ts';

/** The first state that decides about a property of kind `always` or `sometimes`. */
export interface Discovery {
  readonly property: string;
  readonly kind: 'violation' | 'witness';
  /** Number of the state among those visited. */
  readonly state: number;
}

export class Discoveries<State> {
  readonly found: Discovery[] = [];
  /** Undecided properties; the list is replaced whenever one is decided. */
  open: readonly ModelProperty<State>[];

  constructor(model: Model<State, unknown>) {
    this.open = model.properties.filter((property) => property.kind !== 'eventually');
  }

  /** Whether an `always` was violated. */
  get hasViolation(): boolean {
    return this.found.some((discovery) => discovery.kind === 'violation');
  }

  /** Judges a state that was met for the first time. */
  judge(state: State, number: number): void {
    for (const property of this.open) {
      const holds = property.holds(state);
      if (typeof holds !== 'boolean') checkAnswer(`\`holds\` of the expectation "${property.name}"`, holds, aBoolean);
      if (holds === (property.kind === 'always')) continue;
      const kind = property.kind === 'always' ? 'violation' : 'witness';
      this.found.push({ property: property.name, kind, state: number });
      this.open = this.open.filter((other) => other !== property);
    }
  }
}
