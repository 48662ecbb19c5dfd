/**
 * Checks that an actor is a pure function, by taking each step twice and comparing the results.
 *
 * A counter outside the snapshot, a cache that affects results and a context that is changed in place all make runs
 * differ, and no tripwire detects them. This check finds them at the first step that they affect, and doubles the cost
 * of steps. `--twice` and `run --pure` switch it on.
 */
import type { RoleDefinition } from '../authoring/actors/define.ts';
import { InvariantViolation } from '../kernel/assert.ts';
import { encode, type Value, type ValueMap } from '../kernel/codec.ts';
import { equalBytes } from '../kernel/encoding/bytes.ts';
import { withJournalDigest } from '../kernel/user-code/program-chart.ts';
import { memoryOfActor, type Actor, type ActorState, type ActorStep } from './actor.ts';

/** The node that takes the step, for error messages. */
export interface PuritySubject {
  readonly actor: Actor;
  readonly role: Pick<RoleDefinition, 'name' | 'isProgram'>;
  readonly node: string;
  readonly event: string;
}

function comparable({ actor, role }: PuritySubject, state: ActorState): Value {
  return role.isProgram === true ? withJournalDigest(memoryOfActor(state)[0] as ValueMap) : actor.persist(state);
}

function fingerprint(subject: PuritySubject, { state, commands }: ActorStep): Uint8Array {
  return encode([comparable(subject, state), commands as unknown as Value]);
}

/** The result of `take`, after it has given the same result again. `before` must stay as it is. */
export function stepTwice(subject: PuritySubject, before: ActorState | undefined, take: () => ActorStep): ActorStep {
  const { role, node, event } = subject;
  const untouched = before === undefined ? undefined : encode(comparable(subject, before));
  const first = take();
  const firstPrint = fingerprint(subject, first);
  const fail = (api: string, what: string): never => {
    throw new InvariantViolation(`${what} (node ${node}, role ${role.name}, event ${event})`, {
      node,
      role: role.name,
      event,
      api,
    });
  };
  if (untouched !== undefined && !equalBytes(untouched, encode(comparable(subject, before!)))) {
    fail('context changed in place', 'a step changed the snapshot that it was given instead of making a new one');
  }
  if (!equalBytes(firstPrint, fingerprint(subject, take()))) {
    const what =
      'one input gave two answers: the role keeps state outside its snapshot, such as a module-level variable';
    fail('state outside the snapshot', what);
  }
  return first;
}
