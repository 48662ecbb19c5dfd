/**
 * Compares all stewards with the registrar after each change, until they agree or their time is over.
 *
 * No node learns of this. It keeps a run going, and observes `world-network-checked` for the judge.
 */
import { findRosterEntry } from '../../authoring/protocols/roster/signed-roster.ts';
import type { Value } from '../../kernel/codec.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import type { SimSupervisor } from './supervisor.ts';

/** Longer than a steward's longest wait for an answer and its longest back-off together. */
const recoveryUsMax = 180_000_000;

type State = { readonly changedAt: Micros; readonly activeFaults: string; readonly isAtRest: boolean };

export class RecoveryWatch {
  readonly #supervisor: SimSupervisor;
  #state: State = { changedAt: 0, activeFaults: '', isAtRest: false };

  constructor(supervisor: SimSupervisor) {
    this.#supervisor = supervisor;
  }

  /** Whether the network has been judged since its last change. */
  get isAtRest(): boolean {
    return this.#state.isAtRest;
  }

  noteChange(): void {
    this.#state = { ...this.#state, changedAt: this.#supervisor.parts.timeline.now, isAtRest: false };
  }

  check(): void {
    const supervisor = this.#supervisor;
    const { timeline, recorder, later } = supervisor.parts;
    const activeFaults = later().faults.activeFaults().join();
    if (activeFaults !== this.#state.activeFaults) {
      this.#state = { changedAt: timeline.now, activeFaults, isAtRest: false };
    }
    if (this.isAtRest) return;

    const present = supervisor.ids.filter((id) => supervisor.stateOf(id).end !== 'removed');
    const living = present.filter((id) => supervisor.isExpected(supervisor.stewardOf(id)));
    const lags = living.flatMap((id) => [this.#describeLag(id) ?? []].flat().map((lag) => `${id} ${lag}`));
    if (lags.length > 0 && timeline.now - this.#state.changedAt < recoveryUsMax) return;

    const standIns = [...supervisor.network.relays].filter((id) => !supervisor.ids.includes(id));
    const needed = [...present.map((id) => supervisor.stewardOf(id)), ...standIns.map((id) => supervisor.nodeOf(id))];
    const isHealed = activeFaults === '' && needed.every(({ up }) => up);
    this.#state = { ...this.#state, isAtRest: true };
    recorder.observe(supervisor.network.registrar, 'world-network-checked', { lags, isHealed });
  }

  #describeLag(id: NodeId): string | undefined {
    const { owners, work } = this.#supervisor;
    const { roster, members } = this.#supervisor.stateOf(id);
    const entry = findRosterEntry(owners.roster, id);
    if (owners.wantsToJoin(id)) return 'has not joined';
    if (entry?.publicKey !== owners.publicKeyOf(id)) return undefined;
    if (entry.removed !== undefined) return roster === null ? undefined : 'has not learned of its removal';

    if (members.length === 0) return 'has no roster';
    if (roster!.signature !== owners.roster.signature) {
      return `has version ${roster!.version} of the roster, which is not the registrar's version ${owners.roster.version}`;
    }
    return work?.controls(id) === true ? work.describeLag(id) : undefined;
  }

  save(): Value {
    return this.#state;
  }

  load(saved: Value): void {
    this.#state = saved as State;
  }
}
