/**
 * A mix: takes one layer off each packet, holds it for the delay that its sender chose, and passes it on.
 *
 * A packet leaves only after its replay tag is durable. One write is under way at a time, and the tags that arrive
 * meanwhile share the next one.
 */
import { repeating } from '../../authoring/actors/alarms.ts';
import { defineRole, roleSetup, type RoleDefinition } from '../../authoring/actors/define.ts';
import { periodMs } from '../../authoring/actors/delays.ts';
import { stepActions } from '../../authoring/actors/step-actions.ts';
import type { Value } from '../../kernel/codec.ts';
import type { StartInput } from '../../kernel/contract.ts';
import { Step } from '../../kernel/step.ts';
import type { Micros } from '../../kernel/time.ts';
import { keyName, replaceKeys, sphinxKeyRecovery, turnKeys, verifyKeys } from '../../protocols/mixnet/key-acts.ts';
import { renewalThreshold } from '../../protocols/mixnet/load.ts';
import { unwrapPacket, wrapLetter, type Opened, type Outgoing } from '../../protocols/mixnet/packet-acts.ts';
import { mixnetProtocol } from '../../protocols/mixnet/protocol.ts';
import { longestDelay } from '../../protocols/mixnet/routes.ts';
import {
  appendTag,
  countTags,
  emptyLog,
  keepKeys,
  restoreLog,
  takePages,
  type TagLog,
} from '../../protocols/mixnet/tag-log.ts';
import {
  countRefusal,
  gapMs,
  hearDirectory,
  keepUp,
  memberOf,
  openPacket,
  sendLoop,
  settleProbe,
  takeAnswer,
  turn,
  type Ticket,
} from './member.ts';
import { maintainKeys, observeRenewals, renewIfDue, type Renewing } from './renewal.ts';
import type { EventOf, MixnetEvent, MixnetStep } from './step.ts';

/** `name` is that under which the packet arrived. */
type Held = { readonly name: string; readonly onward: Outgoing; readonly leavesAt: Micros };

export interface Mix extends Renewing {
  readonly layer: number;
  tags: TagLog;
  /** Packets whose tags wait for the next write. */
  unsaved: readonly Held[];
  /** Packets whose tags are being written, and the number of pages that the disk has yet to confirm. */
  saving: readonly Held[];
  pagesDue: number;
  /** Packets that may leave, by time. */
  pool: readonly Held[];
}

function mixOf(input: StartInput): Mix {
  const member = memberOf(input);
  const layer = member.layers.findIndex((mixes) => mixes.includes(input.self));
  return { ...member, layer, tags: emptyLog, erasures: {}, unsaved: [], saving: [], pagesDue: 0, pool: [] };
}

/** The mix has no key until the vault has erased those whose tags are damaged. */
function restore(step: MixnetStep<Mix>, { records, damaged }: EventOf<'restored'>): void {
  const { log, unsafe } = restoreLog(records, damaged);
  step.set({ tags: log, retired: unsafe });
  step.observe('mix-tags-restored', { keys: Object.keys(log.keys).length - unsafe.length });
  turn(step);
}

function handleVaultAnswer(step: MixnetStep<Mix>, { ticket, results: [result] }: EventOf<'vaultDone'>): void {
  const asked = ticket as Ticket;
  if (asked.for === 'opening') return admit(step, result as Opened);
  const before = step.state.own;
  takeAnswer(step, asked, result as Value);
  if (asked.for !== 'keys') return;
  observeRenewals(step, before);
  // The vault has answered, so the erasure of these keys is durable.
  const { log, removed } = keepKeys(step.state.tags, step.state.own.map(keyName));
  step.set({ tags: log });
  for (const record of removed) step.save(record, null, 'removal');
  renewIfDue(step);
}

function refusalOf(
  { layers, layer, clients, options, unsaved, saving, pool }: Mix,
  delay: Micros,
  { to }: Outgoing,
): string | undefined {
  // The loops of mixes go on from the last layer to the first.
  const isNext =
    layers[(layer + 1) % layers.length]!.includes(to) || (layer === layers.length - 1 && clients.includes(to));
  if (!isNext) return 'badNextHop';
  if (delay > longestDelay(options.delay)) return 'delayTooLong';
  return unsaved.length + saving.length + pool.length >= options.queueMax ? 'mixFull' : undefined;
}

function admit(step: MixnetStep<Mix>, opened: Opened): void {
  const { state } = step;
  if (opened.kind === 'letter') {
    if (opened.letter.kind !== 'loop') return step.reject('badLetter');
    return settleProbe(step, opened.letter.id, 'returned');
  }
  const { key, tag, name, delay, onward } = opened;
  const tags = refusalOf(state, delay, onward) ?? appendTag(state.tags, key, tag, state.options.tagsMax);
  if (typeof tags === 'string') return step.reject(tags);
  step.set({ tags, unsaved: [...state.unsaved, { name, onward, leavesAt: step.mono + delay }] });
  if (state.pagesDue === 0) write(step);
  // If the disk refuses the new key, `maintainKeys` tries again, and not every further packet.
  if (countTags(tags, key) === renewalThreshold(state.options)) renewIfDue(step);
}

function write(step: MixnetStep<Mix>): void {
  const { log, pages } = takePages(step.state.tags);
  for (const [record, bytes] of pages) step.save(record, bytes, 'page');
  // Without a page, the keys of all these packets have been erased meanwhile, and the packets end with them.
  step.set({
    tags: log,
    saving: pages.length > 0 ? step.state.unsaved : [],
    unsaved: [],
    pagesDue: pages.length,
  });
}

function handleSaveEnd(step: MixnetStep<Mix>, { type, ticket }: EventOf<'saved' | 'saveFailed'>): void {
  const { state } = step;
  if (ticket !== 'page') return;
  if (type === 'saveFailed') {
    for (const _ of state.saving) step.reject('tagNotSaved');
    step.set({ saving: [] });
  }
  step.set({ pagesDue: state.pagesDue - 1 });
  if (state.pagesDue > 0) return;
  step.set({ pool: [...state.pool, ...state.saving].sort((a, b) => a.leavesAt - b.leavesAt) });
  write(step);
  release(step);
}

function release(step: MixnetStep<Mix>): void {
  const { state } = step;
  const due = state.pool.findLastIndex(({ leavesAt }) => leavesAt <= step.mono) + 1;
  for (const { name, onward } of state.pool.slice(0, due)) {
    step.send(onward.to, { kind: 'MixPacket', packet: onward.packet });
    step.observe('mix-forwarded', { packet: name, as: onward.name, to: onward.to });
  }
  step.set({ pool: state.pool.slice(due) });
}

function loop(step: MixnetStep<Mix>): void {
  const { layers, layer } = step.state;
  sendLoop(step, [...layers.slice(layer + 1), ...layers.slice(0, layer)]);
}

/** The steps that keep replay tags. */
export const mixSteps = { restore, answered: handleVaultAnswer, written: handleSaveEnd };

const { actions } = stepActions((state: Mix, event: MixnetEvent): MixnetStep<Mix> => new Step({ ...state }, event));

function chartOf(steps: typeof mixSteps): RoleDefinition['machine'] {
  return roleSetup<Mix, MixnetEvent>()
    .extend({
      delays: {
        departure({ context, event }) {
          const [first] = context.pool;
          return periodMs(first === undefined ? null : Math.max(1, first.leavesAt - event.mono));
        },
        loop: ({ context, event }) => gapMs(context.options.mixLoopEvery, event.dice, 'loop'),
        upkeep: ({ context }) => periodMs(context.options.announceEvery),
      },
      actions: actions({
        restore: steps.restore,
        answered: steps.answered,
        written: steps.written,
        release,
        open: (step, { message }: EventOf<'MixPacket'>) => openPacket(step, message.packet),
        hearDirectory,
        countRefusal,
        loop,
        keepUp(step) {
          keepUp(step);
          maintainKeys(step);
        },
      }),
    })
    .createMachine({
      id: 'mix',
      context: ({ input }) => mixOf(input),
      initial: 'starting',
      states: {
        starting: { on: { restored: { target: 'mixing', actions: 'restore' } } },
        mixing: {
          type: 'parallel',
          on: {
            MixPacket: { actions: 'open' },
            MixKeysPublished: { actions: 'hearDirectory' },
            vaultDone: { actions: 'answered' },
            vaultRefused: { actions: 'countRefusal' },
          },
          states: {
            pool: {
              initial: 'holding',
              states: {
                holding: {
                  after: { departure: { target: 'holding', reenter: true, actions: 'release' } },
                  on: {
                    saved: { target: 'holding', reenter: true, actions: 'written' },
                    saveFailed: { target: 'holding', reenter: true, actions: 'written' },
                  },
                },
              },
            },
            loops: repeating('loop', 'loop'),
            keys: repeating('upkeep', 'keepUp'),
          },
        },
      },
    });
}

/** A mix with these steps. Tests plant bugs in them. */
export const mixWith = (steps: typeof mixSteps): RoleDefinition =>
  defineRole({
    name: 'mix',
    about: 'Takes one layer off each Sphinx packet, refuses replays, and forwards the packet after its delay.',
    machine: chartOf(steps),
    protocols: [mixnetProtocol],
    knows: ['mix', 'mix-client', 'mix-directory'],
    tasks: [],
    recovery: sphinxKeyRecovery,
    acts: [turnKeys, replaceKeys, verifyKeys, unwrapPacket, wrapLetter],
    ticks: true,
    confidential: true,
    logged: ['mix-key-renewed'],
    batchesFrames: true,
  });

export const mix = mixWith(mixSteps);
