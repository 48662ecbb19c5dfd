/**
 * The directory of a mixnet: counts epochs, collects the signed keys of mixes and clients, and publishes those of the
 * current epoch. Its timer is the only clock of the epochs, so the clocks of other nodes need not agree. It saves only
 * the number of the epoch.
 */
import type { StartInput } from '../../kernel/contract.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { asItWas } from '../../kernel/recovery.ts';
import { verifyKeys } from '../../protocols/mixnet/key-acts.ts';
import { revisionOf, type Announcement, type MixKeysPublished } from '../../protocols/mixnet/messages.ts';
import type { MixnetOptions } from '../../protocols/mixnet/options.ts';
import { mixnetProtocol } from '../../protocols/mixnet/protocol.ts';
import { defineRole, observe, reject, roleSetup, save, send, vault } from '../define.ts';
import { periodMs } from '../delays.ts';
import { memberOf, repeating, stepOf, type EventOf, type MixnetEvent, type Step } from './member.ts';

interface Directory {
  readonly options: MixnetOptions;
  readonly mixes: readonly NodeId[];
  readonly members: readonly NodeId[];
  /** 0 until the first one is on the disk. */
  epoch: number;
  /** Of this epoch and the next, at most one of each for a node. */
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

const published = ({ epoch, keys }: Directory): MixKeysPublished => ({
  kind: 'MixKeysPublished',
  epoch,
  keys: keys.filter((key) => key.epoch === epoch),
});

const propose = ({ commands }: Step<Directory>, epoch: number): void =>
  void commands.push(save(epochRecord, epoch, String(epoch)));

function publish({ context, commands }: Step<Directory>): void {
  const message = published(context);
  for (const member of context.members) commands.push(send(member, message));
  context.hasNews = false;
}

function begin(step: Step<Directory>, epoch: number): void {
  const { context, commands } = step;
  if (epoch <= context.epoch) return;
  context.epoch = epoch;
  context.keys = context.keys.filter((key) => key.epoch >= epoch);
  const { layers, delay, mixLoopEvery } = context.options;
  commands.push(observe('mix-epoch-began', { epoch, layers, delay, mixLoopEvery }));
  publish(step);
}

function restore(step: Step<Directory>, { records }: EventOf<'restored'>): void {
  const epoch = records[epochRecord];
  if (typeof epoch === 'number') begin(step, epoch);
  else propose(step, 1);
}

/** A directory that has lost its record goes on from the epoch that most mixes have reached. */
function catchUp(step: Step<Directory>, mix: NodeId, epoch: number): void {
  const { context } = step;
  context.reported = { ...context.reported, [mix]: epoch };
  const ofMajority = Object.values(context.reported).sort((a, b) => b - a)[Math.floor(context.mixes.length / 2)] ?? 0;
  if (ofMajority > context.epoch) propose(step, ofMajority);
}

function hear(step: Step<Directory>, { from, message }: EventOf<'MixKeysAnnounced'>): void {
  const { context, commands } = step;
  const isOwn = context.members.includes(from) && message.keys.every(({ node }) => node === from);
  if (!isOwn) return void commands.push(reject('badAnnouncement'));
  if (message.epoch > context.epoch && context.mixes.includes(from)) catchUp(step, from, message.epoch);
  if (context.epoch === 0) return;
  const isKnown = ({ epoch, serial }: Announcement): boolean =>
    context.keys.some((key) => key.node === from && key.epoch === epoch && key.serial >= serial);
  const keys = message.keys.filter((key) => [context.epoch, context.epoch + 1].includes(key.epoch) && !isKnown(key));
  if (keys.length > 0) commands.push(vault(keys.length, verifyKeys.call({ keys })));
  const current = published(context);
  const isBehind = message.epoch < context.epoch || (message.revision !== revisionOf(current.keys) && !context.hasNews);
  if (isBehind) commands.push(send(from, current));
}

function list({ context, commands }: Step<Directory>, { ticket, results }: EventOf<'vaultDone'>): void {
  const verified = results[0] as readonly Announcement[];
  if (verified.length !== ticket) commands.push(reject('badAnnouncement'));
  for (const key of verified) {
    context.keys = [...context.keys.filter(({ node, epoch }) => node !== key.node || epoch !== key.epoch), key];
    context.hasNews ||= key.epoch === context.epoch;
  }
}

const machine = roleSetup<Directory, MixnetEvent>()
  .extend({
    delays: {
      epoch: ({ context }) => periodMs(context.options.epoch),
      news: ({ context }) => periodMs(context.options.announceEvery, newsPerPeriod),
    },
    actions: {
      restore: stepOf(restore),
      hear: stepOf(hear),
      list: stepOf(list),
      propose: stepOf<Directory>((step) => propose(step, step.context.epoch + 1)),
      begin: stepOf<Directory, EventOf<'saved'>>((step, { ticket }) => begin(step, Number(ticket))),
      tell: stepOf<Directory>((step) => {
        if (step.context.epoch === 0) propose(step, 1);
        if (step.context.hasNews) publish(step);
      }),
    },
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
