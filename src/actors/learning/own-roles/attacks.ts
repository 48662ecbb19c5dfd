/**
 * The attacks of federated rounds, for a user's own roles.
 *
 * They act on what a node sends, and not on what it trains. So any role that sends a vector can be Byzantine, such as an
 * edge that merges for others, and a node can send each of its neighbours another lie. forged-messages.ts has the forgeries.
 */
import {
  defineAdversary,
  type AdversaryDefinition,
  type FileAdversaryMaker,
} from '../../../authoring/actors/adversaries/define.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { findLabelParty } from '../../../protocols/learning/own-roles/dealt-columns.ts';
import type { SupportedOptions } from '../../../protocols/learning/own-roles/section.ts';
import { attackByFile } from '../adversaries/attack-file.ts';
import { backdoor } from '../adversaries/backdoor.ts';
import { forgeryKinds } from '../adversaries/forgery-kinds.ts';
import { labelFlip } from '../adversaries/label-flip.ts';
import { staleReplay } from '../adversaries/stale-replay.ts';
import { findAttackedMessage, readSent, replaceSent, type AttackedMessage, type Sent } from './attacked-messages.ts';
import { whyFieldIsLacking } from './count-fields.ts';
import { makeMessageForger } from './forged-messages.ts';

/** The vectors that went to each receiver in messages of one kind, oldest first. */
type Past = { readonly lag: number; readonly sent: Readonly<Record<`${string} ${NodeId}`, readonly Sent[]>> };

function makeStaleReplay(attacked: readonly AttackedMessage[]): AdversaryDefinition {
  return defineAdversary<Past>({
    name: staleReplay.name,
    about: 'Sends each receiver the vector that it should have got `lag` messages earlier. At first it is honest.',
    roles: null,
    tap: 'own',
    overhears: [],
    copies: 1,
    reads: staleReplay.reads,
    start: ({ options }) => ({ lag: options.lag ?? 1, sent: {} }),
    speak({ lag, sent }, command) {
      const target = findAttackedMessage(attacked, command);
      if (target === undefined || command.type !== 'send') return undefined;
      const key = `${target.kind} ${command.to}` as const;
      const vectors = [...(sent[key] ?? []), readSent(command.message, target)].slice(-lag - 1);
      const memory = { lag, sent: { ...sent, [key]: vectors } };
      if (vectors.length <= lag) return { memory };
      const message = replaceSent(command.message, target, vectors[0]!);
      return {
        memory,
        say: [
          { ...command, message },
          { type: 'act', what: 'sent an old update' },
        ],
      };
    },
  });
}

function makeSilence(attacked: readonly AttackedMessage[]): AdversaryDefinition {
  return defineAdversary<null>({
    name: 'silence',
    about: 'Sends all other messages, but no update or model.',
    roles: null,
    tap: 'own',
    overhears: [],
    copies: 1,
    reads: {},
    start: () => null,
    speak: (_, command) =>
      findAttackedMessage(attacked, command) && { say: [{ type: 'act', what: 'kept an update back' }] },
  });
}

function refuseForNoMessage(adversary: AdversaryDefinition): AdversaryDefinition {
  const remedy = "name the message that carries it, as in learning(…, { learners, updates: 'Update' }) or with models";
  return { ...adversary, refuses: () => `${adversary.name} changes the vector that a node sends: ${remedy}` };
}

function refuseForLackingField(
  adversary: AdversaryDefinition,
  attacked: readonly AttackedMessage[],
): AdversaryDefinition {
  const attack = { name: adversary.name, readsHonest: adversary.tap === 'allHonest' };
  return {
    ...adversary,
    refuses: (sections, wrapped) =>
      whyFieldIsLacking(attacked, attack, wrapped) ?? adversary.refuses?.(sections, wrapped),
  };
}

type RefusesFunction = NonNullable<AdversaryDefinition['refuses']>;

/** Under a vertical partition, only one party has labels to flip. */
function makeLabelFlipRefusal(learners: string): RefusesFunction {
  return (sections, wrapped) => {
    const { partition, labelsAt } = (sections['training'] ?? {}) as Partial<SupportedOptions>;
    if (partition !== 'vertical') return labelFlip.refuses?.(sections, wrapped);
    const party = findLabelParty(labelsAt, learners, wrapped?.indices);
    if (party === undefined || (wrapped?.liarIds ?? []).every((liar) => liar === party)) return undefined;
    return `under this vertical partition only ${party} has labels to flip: wrap that node alone, or take an attack on messages`;
  };
}

const findBackdoorRefusal: RefusesFunction = (sections, wrapped) => {
  if (sections['training']?.['partition'] !== 'vertical') return backdoor.refuses?.(sections, wrapped);
  const why = 'a vertical partition gives those to different parties';
  return `backdoor changes both the inputs and the label of a row, and ${why}: take label-flip, or an attack on messages`;
};

/** Runs a user's attack on the `attacked` messages. */
export function makeFileAttack(attacked: readonly AttackedMessage[]): FileAdversaryMaker {
  const make = attackByFile(
    (forgery) => makeMessageForger(forgery, attacked),
    () => true,
  );
  return (file) => ({
    ...(attacked.length === 0 ? refuseForNoMessage(make(file)) : refuseForLackingField(make(file), attacked)),
    attacksOnlyData: true,
  });
}

/** The adversaries of the roles of one `learning` protocol, whose `attacked` messages carry updates or models. */
export function makeAttacks(attacked: readonly AttackedMessage[], learners: string): AdversaryDefinition[] {
  const onMessages = [
    ...forgeryKinds.map((forgery) => makeMessageForger(forgery, attacked)),
    makeStaleReplay(attacked),
    makeSilence(attacked),
  ];
  const all = [
    ...(attacked.length === 0 ? onMessages.map(refuseForNoMessage) : onMessages),
    { ...labelFlip, roles: null, refuses: makeLabelFlipRefusal(learners) },
    { ...backdoor, roles: null, refuses: findBackdoorRefusal },
  ];
  const checked = attacked.length === 0 ? all : all.map((adversary) => refuseForLackingField(adversary, attacked));
  return checked.map((adversary) => ({ ...adversary, attacksOnlyData: true }));
}
