/**
 * The kinds of faults, by name. A new kind is a file in kinds/ and an entry in `youngerKinds`.
 * Users add theirs with `addFaultKind`.
 *
 * Their order is that of the keys in a scenario's schema.
 */
import { assert } from '../kernel/assert.ts';
import {
  aBoolean,
  anObject,
  aValue,
  warnOnce,
  withCheckedCalls,
  type Expected,
} from '../kernel/user-code/user-calls.ts';
import { copyOf } from '../kernel/values/plain-values.ts';
import type { BasicEffect, FaultKind } from './define.ts';
import { clock } from './kinds/clock.ts';
import { computeFault } from './kinds/compute.ts';
import { disk } from './kinds/disk.ts';
import { dns, isDnsEffect } from './kinds/dns.ts';
import { flood } from './kinds/flood.ts';
import { frame } from './kinds/frame.ts';
import { gate } from './kinds/gate.ts';
import { intrude } from './kinds/intrude.ts';
import { kill } from './kinds/kill.ts';
import { link } from './kinds/link.ts';
import { hasMemberFields, join, leave, upgrade } from './kinds/members.ts';
import { partition } from './kinds/partition.ts';
import { pause } from './kinds/pause.ts';
import { powerOff } from './kinds/power-off.ts';
import { restart } from './kinds/restart.ts';
import { restore } from './kinds/restore.ts';
import { slow } from './kinds/slow.ts';
import { steal } from './kinds/steal.ts';
import { surroundings } from './kinds/surroundings.ts';

const builtinKinds = [
  kill,
  powerOff,
  restart,
  pause,
  slow,
  computeFault,
  clock,
  disk,
  partition,
  gate,
  link,
  frame,
  intrude,
  steal,
  surroundings,
  restore,
  flood,
] as const;

const memberKinds = [join, leave, upgrade] as const;

/** These kinds are younger than `addFaultKind`, so a user's kind of the same name takes their place. */
const youngerKinds = [...memberKinds, dns] as const;

type EffectOf<Kind> = Kind extends FaultKind<infer Effect, infer _Words> ? Effect : never;

/** What a fault does, as data: an effect of one of the kinds above. */
export type FaultEffect = EffectOf<(typeof builtinKinds | typeof youngerKinds)[number]>;

/** A fault kind with its specific types erased. */
export type AnyFaultKind = FaultKind<FaultEffect, unknown>;

const kinds = new Map<string, AnyFaultKind>([...builtinKinds, ...youngerKinds].map((kind) => [kind.name, kind]));

/** Whether a name means the built-in `join`, `leave` or `upgrade`. */
export const isMemberKind = (name: string): boolean => memberKinds.some((kind) => kind === kinds.get(name));

/** Whether a name means a built-in kind that a user's may replace. */
export const isYoungerKind = (name: string): boolean => youngerKinds.some((kind) => kind === kinds.get(name));

/** All kinds, in order. */
export const faultKinds = (): readonly AnyFaultKind[] => [...kinds.values()];

/** The kind of a name; undefined where there is none. */
export const faultKindNamed = (name: string): AnyFaultKind | undefined => kinds.get(name);

/** The kind of an effect. A stored run may have unknown kinds, which are described by name and nodes. */
export function faultKindOf(effect: BasicEffect): AnyFaultKind {
  // A stored run may have a user's own `join`, whose file a report does not load.
  if (isMemberKind(effect.kind) && !hasMemberFields(effect)) return unknownKind(effect);
  if (effect.kind === 'dns' && isYoungerKind('dns') && !isDnsEffect(effect)) return unknownKind(effect);
  return kinds.get(effect.kind) ?? unknownKind(effect);
}

function unknownKind(effect: BasicEffect): AnyFaultKind {
  const refuse = (): never => {
    assert(false, `there is no kind of fault "${effect.kind}"`);
  };
  const concerns = ['who', 'from', 'to', 'sides'].filter((field) => field in effect);
  return {
    name: effect.kind as FaultEffect['kind'],
    schema: refuse,
    read: refuse,
    write: refuse,
    concerns,
    lasts: 'open',
  };
}

/**
 * Adds a kind, which scenarios may use from then on; a role file may do so. One that was added under the same name is
 * replaced.
 *
 * @example
 * ```ts
 * import { addFaultKind } from 'orrery';
 * import { overheat } from './defineFault.ts'; // The example of `defineFault`.
 *
 * addFaultKind(overheat);
 * ```
 */
export function addFaultKind<Effect extends BasicEffect, Words>(kind: FaultKind<Effect, Words>): void {
  assert(!builtinKinds.some(({ name }) => name === kind.name), () => `the kind of fault "${kind.name}" is built in`);
  const aHit: Expected = {
    words: aBoolean.words,
    accepts(answer) {
      // The world may report the hit later, so such a kind can be right.
      if (!aBoolean.accepts(answer)) {
        warnOnce(`\`strike\` of the fault kind ${kind.name} counts no hit: return true or false`);
      }
      return true;
    },
  };
  const answers = {
    schema: aValue,
    read: anObject,
    write: aValue,
    strike: aHit,
    relieve: undefined,
    frames: anObject,
    tell: undefined,
    nameFor: undefined,
    names: undefined,
    isOver: undefined,
    load: undefined,
    liveRefusal: undefined,
  };
  // The first argument is the effect, which every strike and every run of a hunt share.
  const ownEffect = (given: unknown, position: number): unknown => (position === 0 ? copyOf(given) : given);
  const checked = withCheckedCalls(`the fault kind ${kind.name}`, kind, answers, ownEffect);
  // Only its own definition reads its effects, so they can be typed as built-in ones.
  kinds.set(kind.name, checked as FaultKind<BasicEffect, unknown> as AnyFaultKind);
}

/** Removes an added kind, for example after a test. */
export function removeFaultKind(name: string): void {
  assert(!builtinKinds.some((kind) => kind.name === name), () => `the kind of fault "${name}" is built in`);
  const replaced = youngerKinds.find((kind) => kind.name === name);
  if (replaced === undefined) kinds.delete(name);
  else kinds.set(name, replaced);
}
