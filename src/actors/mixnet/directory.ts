/**
 * The directory of a mixnet: counts epochs, collects the signed keys of mixes and clients, and publishes those of the
 * current epoch. Its timer is the only clock of the epochs, so the clocks of other nodes need not agree. It saves only
 * the number of the epoch.
 */
import { repeating } from '../../authoring/actors/alarms.ts';
import { defineRole, roleSetup } from '../../authoring/actors/define.ts';
import { periodMs } from '../../authoring/actors/delays.ts';
import { stepActions } from '../../authoring/actors/step-actions.ts';
import type { StartInput } from '../../kernel/contract.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { Step } from '../../kernel/step.ts';
import { asItWas } from '../../kernel/storage/recovery.ts';
import { verifyKeys } from '../../protocols/mixnet/key-acts.ts';
import { revisionOf, type Announcement, type MixKeysPublished } from '../../protocols/mixnet/messages.ts';
import type { MixnetOptions } from '../../protocols/mixnet/options.ts';
import { mixnetProtocol } from '../../protocols/mixnet/protocol.ts';
import { memberOf } from './member.ts';
import type { EventOf, MixnetEvent, MixnetStep } from './step.ts';

interface Directory {
  readonly options: MixnetOptions;
  readonly mixes: readonly NodeId[];
  readonly members: readonly NodeId[];
  /** 0 until the first one is on the disk. */
  epoch: number;
  /** The announced keys of this epoch and the next. A node has at most one key for each epoch. */
  keys: readonly Announcement[];
  /** Whether the keys of this epoch have changed since all nodes were told. */
  hasNews: boolean;
  /** The epoch that each mix has reported. */
  reported: Readonly<Record<NodeId, number>>;
}

/** The 1 is the version of this format. */
const epochRecord = 'mix-epoch/1';
/** How often in each `announceEvery` it publishes keys that came late. */
const newsPerPeriod = 4;

function directoryOf(input: StartInput): Directory {
  const { options, layers, clients } = memberOf(input);
  const mixes = layers.flat();
  return { options, mixes, members: [...mixes, ...clients], epoch: 0, keys: [], hasNews: false, reported: {} };
}

const keysMessageOf = ({ epoch, keys }: Directory): MixKeysPublished => ({
  kind: 'MixKeysPublished',
  epoch,
  keys: keys.filter((key) => key.epoch === epoch),
});

const propose = (step: MixnetStep<Directory>, epoch: number): void => step.save(epochRecord, epoch, String(epoch));

function publish(step: MixnetStep<Directory>): void {
  const message = keysMessageOf(step.state);
  for (const member of step.state.members) step.send(member, message);
  step.set({ hasNews: false });
}

function begin(step: MixnetStep<Directory>, epoch: number): void {
  const { state } = step;
  if (epoch <= state.epoch) return;
  step.set({ epoch, keys: state.keys.filter((key) => key.epoch >= epoch) });
  const { layers, delay, mixLoopEvery } = state.options;
  step.observe('mix-epoch-began', { epoch, layers, delay, mixLoopEvery });
  publish(step);
}

function restore(step: MixnetStep<Directory>, { records }: EventOf<'restored'>): void {
  const epoch = records[epochRecord];
  if (typeof epoch === 'number') begin(step, epoch);
  else propose(step, 1);
}

/** A directory that has lost its record goes on from the epoch that most mixes have reached. */
function catchUp(step: MixnetStep<Directory>, mix: NodeId, epoch: number): void {
  const { state } = step;
  step.set({ reported: { ...state.reported, [mix]: epoch } });
  const majorityEpoch = Object.values(state.reported).sort((a, b) => b - a)[Math.floor(state.mixes.length / 2)] ?? 0;
  if (majorityEpoch > state.epoch) propose(step, majorityEpoch);
}

function hear(step: MixnetStep<Directory>, { from, message }: EventOf<'MixKeysAnnounced'>): void {
  const { state } = step;
  const isOwn = state.members.includes(from) && message.keys.every(({ node }) => node === from);
  if (!isOwn) return step.reject('badAnnouncement');
  if (message.epoch > state.epoch && state.mixes.includes(from)) catchUp(step, from, message.epoch);
  if (state.epoch === 0) return;
  const isKnown = ({ epoch, serial }: Announcement): boolean =>
    state.keys.some((key) => key.node === from && key.epoch === epoch && key.serial >= serial);
  const keys = message.keys.filter((key) => [state.epoch, state.epoch + 1].includes(key.epoch) && !isKnown(key));
  if (keys.length > 0) step.vault(keys.length, verifyKeys.call({ keys }));
  const current = keysMessageOf(state);
  const isBehind = message.epoch < state.epoch || (message.revision !== revisionOf(current.keys) && !state.hasNews);
  if (isBehind) step.send(from, current);
}

function list(step: MixnetStep<Directory>, { ticket, results }: EventOf<'vaultDone'>): void {
  const { state } = step;
  const verified = results[0] as readonly Announcement[];
  if (verified.length !== ticket) step.reject('badAnnouncement');
  for (const key of verified) {
    step.set({
      keys: [...state.keys.filter(({ node, epoch }) => node !== key.node || epoch !== key.epoch), key],
      hasNews: state.hasNews || key.epoch === state.epoch,
    });
  }
}

const { actions } = stepActions(
  (state: Directory, event: MixnetEvent): MixnetStep<Directory> => new Step({ ...state }, event),
);

const machine = roleSetup<Directory, MixnetEvent>()
  .extend({
    delays: {
      epoch: ({ context }) => periodMs(context.options.epoch),
      news: ({ context }) => periodMs(context.options.announceEvery, newsPerPeriod),
    },
    actions: actions({
      restore,
      hear,
      list,
      propose: (step) => propose(step, step.state.epoch + 1),
      begin: (step, { ticket }: EventOf<'saved'>) => begin(step, Number(ticket)),
      tell: (step) => {
        if (step.state.epoch === 0) propose(step, 1);
        if (step.state.hasNews) publish(step);
      },
    }),
  })
  .createMachine({
    id: 'mix-directory',
    context: ({ input }) => directoryOf(input),
    initial: 'starting',
    states: {
      starting: { on: { restored: { target: 'serving', actions: 'restore' } } },
      serving: {
        type: 'parallel',
        on: { MixKeysAnnounced: { actions: 'hear' }, vaultDone: { actions: 'list' }, saved: { actions: 'begin' } },
        states: { epochs: repeating('epoch', 'propose'), news: repeating('news', 'tell') },
      },
    },
  });

export const mixDirectory = defineRole({
  name: 'mix-directory',
  about: 'Counts the epochs of a mixnet, and publishes the signed keys of its mixes and clients.',
  machine,
  protocols: [mixnetProtocol],
  knows: ['mix', 'mix-client', 'mix-directory'],
  recovery: asItWas,
  tasks: [],
  acts: [verifyKeys],
  ticks: true,
});
