/** Defines the roles of stewards (step.ts), `registrar` and `ROLE-follower`, and hands each input to their parts. */
import type { AnyAct } from '../../../crypto/acts.ts';
import { assert, present } from '../../../kernel/assert.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import type { Stamp, StartInput } from '../../../kernel/contract.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { asItWas } from '../../../kernel/storage/recovery.ts';
import type { PrivateRef } from '../../../kernel/vault.ts';
import type { ProtocolDefinition } from '../../protocols/define.ts';
import { decideProposal, openInvitation, takeKey, verifyRemoval } from '../../protocols/roster/acts.ts';
import {
  answerKindOf,
  nodeOfSteward,
  questionKindOf,
  topicOf,
  type StewardAnswer,
  type QuestionFailure,
  type StewardQuestion,
} from '../../protocols/roster/messages.ts';
import { joiningOperations, rosterOperations } from '../../protocols/roster/operations.ts';
import { rosterProtocol } from '../../protocols/roster/protocol.ts';
import { membershipStatusOf } from '../../protocols/roster/roster-changes.ts';
import { spareKeysOf } from '../../protocols/roster/signed-roster.ts';
import { openOperation, type OpenInput, type StewardConfig } from '../../protocols/roster/supervision.ts';
import { defineRole, roleSetup, type OperationDefinitions, type RoleDefinition } from '../define.ts';
import { stepActions, type EventOf } from '../step-actions.ts';
import { adoptRoster, changesPart } from './changes.ts';
import { gossipPart } from './gossip.ts';
import { joiningPart } from './joining.ts';
import { registrarPart } from './registrar.ts';
import {
  alarmTimer,
  StewardStep,
  type StewardReply,
  type StewardRequest,
  type Steward,
  type StewardPart,
} from './step.ts';

/** What a system adds to the stewards of its nodes, such as a queue of trainings. */
export interface StewardExtension {
  readonly protocols: readonly ProtocolDefinition[];
  readonly acts: readonly AnyAct[];
  readonly operations: OperationDefinitions;
  /** The further fields of the state, as an incarnation begins with them. */
  readonly state: object;
  /** The keys of records that a restored steward lacks. */
  readonly omittedFromBackups?: readonly string[];
  /** The records that a restore adds, by which a steward knows of it. */
  readonly addedByRestore?: ValueMap;
  /** They advance before the roster's own parts, and their handlers replace those of the same name. */
  readonly parts: readonly StewardPart<never>[];
}

type StewardEvent = Stamp & { readonly type: string };
type Received<Message> = StewardEvent & { readonly from: NodeId; readonly message: Message };

/** The serials of two incarnations are apart, so that no late answer fits a new question. */
const serialsPerIncarnation = 1_000_000_000;

const firstStateOf = ({ config, incarnation }: StartInput): Steward => ({
  config: config['steward'] as StewardConfig,
  key: '',
  networkKey: '',
  isNew: false,
  isRemoved: false,
  roster: null,
  saveRosterAt: null,
  rosterChanges: [],
  contacts: [],
  joining: null,
  requests: [],
  lastSerial: incarnation * serialsPerIncarnation,
  alarmAt: null,
  warnings: [],
});

type Opening = Omit<OpenInput, 'secret'> & { readonly call: string };

function open(
  step: StewardStep,
  { secret, ...input }: Omit<OpenInput, 'secret'> & { secret: PrivateRef },
  call: string,
): void {
  step.act(takeKey.call({ secret }), ['keyTaken', { ...input, call }]);
}

function keyTaken(step: StewardStep, key: string, { networkKey, isNew, roster: deployed, call }: Opening): void {
  const saved = step.state.roster;
  const roster = (deployed?.version ?? 0) > (saved?.version ?? 0) ? deployed : saved;
  step.set({ key, networkKey, isNew });
  if (roster !== null) adoptRoster(step, roster, { isSaved: true });
  step.answer(call, null);
}

const openingPart: StewardPart = {
  operations: { [openOperation.name]: open },
  callbacks: { keyTaken, ignore: () => {} },
};

const isOpen = ({ state }: StewardStep): boolean => state.key !== '' && !state.isRemoved;

function takeOperation(step: StewardStep, { id, name, input }: EventOf<'operation'>): void {
  const handle = step.parts.find(({ operations }) => operations?.[name])?.operations![name];
  if (handle === undefined) return step.decline(id, 'unknownOperation');

  if (name !== openOperation.name) {
    if (!isOpen(step)) return step.decline(id, 'nodeStopped');
    if (step.state.roster === null && !(name in joiningOperations)) return step.decline(id, 'notJoined');
  }
  handle(step, input as never, id);
}

/** The key decides who asks, and not the sender's name. */
function takeQuestion(step: StewardStep, { from, message }: Received<StewardQuestion>): void {
  const { kind, serial, key, body } = message;
  const topic = topicOf(kind);
  const { roster } = step.state;
  const entry = roster?.nodes.find((one) => {
    // A registrar with a later key brings the roster that has this key.
    if (one.id === roster.registrar && topic === 'roster' && spareKeysOf(roster).includes(key)) return true;
    if (one.invitation?.key !== key) return one.publicKey === key;
    return step.isRegistrar && membershipStatusOf(one, step.wallMs) === 'invited';
  });

  const asker = { topic, serial, from, key };
  const mayAsk = entry !== undefined && (topic === 'roster' || step.isMember(entry.id));
  if (!mayAsk || !isOpen(step)) return step.refuse(asker);

  const part = present(
    step.parts.find(({ questions }) => questions?.[topic]),
    `a part for the topic ${topic}`,
  );
  part.questions![topic]!(step, body, { ...asker, peer: entry.id });
}

function endRequest(step: StewardStep, serial: number, result: unknown): void {
  const { requests } = step.state;
  const request = present(
    requests.find((one) => one.serial === serial),
    `the request ${serial}`,
  );
  step.set({ requests: requests.filter((one) => one !== request) });
  if (!step.state.isRemoved) step.callBack(request.callback, result);
}

const nodeOf = ({ state }: StewardStep, steward: NodeId): NodeId => nodeOfSteward(steward, state.config.registrar);

function takeAnswer(step: StewardStep, { from, message }: Received<StewardAnswer>): void {
  const { serial, body, failure = null } = message;
  const peer = nodeOf(step, from);
  const isAwaited = step.state.requests.some((one) => one.serial === serial && one.asked?.peer === peer);
  if (isAwaited) endRequest(step, serial, { peer, body, failure } satisfies StewardReply);
}

function failQuestions(
  step: StewardStep,
  isLost: (asked: NonNullable<StewardRequest['asked']>) => boolean,
  failure: QuestionFailure,
): void {
  for (const { serial, asked } of step.state.requests) {
    if (asked === undefined || !isLost(asked)) continue;
    endRequest(step, serial, { peer: asked.peer, body: null, failure } satisfies StewardReply);
  }
}

function takeLinkEvent(step: StewardStep, event: EventOf<'linkUp' | 'linkDown'>): void {
  const peer = nodeOf(step, event.peer);
  if (event.type === 'linkDown') failQuestions(step, (asked) => asked.peer === peer, 'broken');
  for (const part of step.parts) part.linkChanged?.(step, peer, event.type === 'linkUp');
}

function advance(step: StewardStep): void {
  if (!isOpen(step)) return;
  failQuestions(step, ({ deadline }) => deadline <= step.mono, 'broken');
  for (const part of step.parts) part.advance?.(step);
  for (const { asked } of step.state.requests) if (asked !== undefined) step.isDueElseWake(asked.deadline);
}

/** By the types of events. Questions and answers have a type for each topic. */
const handlers: Readonly<Record<string, (step: StewardStep, event: never) => void>> = {
  restored(step, { records }: EventOf<'restored'>) {
    for (const part of step.parts) part.restore?.(step, records);
  },
  operation: takeOperation,
  linkUp: takeLinkEvent,
  linkDown: takeLinkEvent,
  sendRefused: (step, { to }: EventOf<'sendRefused'>) =>
    failQuestions(step, ({ peer }) => peer === nodeOf(step, to), 'broken'),
  saved: (step, { ticket }: EventOf<'saved'>) => endRequest(step, Number(ticket), null),
  saveFailed: (step, { ticket, reason }: EventOf<'saveFailed'>) => endRequest(step, Number(ticket), reason),
  computed: (step, { key, result }: EventOf<'computed'>) => endRequest(step, Number(key), result),
  vaultDone: (step, { ticket, results }: EventOf<'vaultDone'>) => endRequest(step, Number(ticket), results[0]),
  vaultRefused: (_, { reason }: EventOf<'vaultRefused'>) => assert(false, `an act of a steward was refused: ${reason}`),
  [alarmTimer]: (step) => step.set({ alarmAt: null }),
};

/** `name` is the role in the id that `stewardOf` gives. */
export function defineSteward(name: string, extension?: StewardExtension): RoleDefinition {
  const extensionParts = (extension?.parts ?? []) as readonly StewardPart[];
  const parts = [...extensionParts, openingPart, registrarPart, joiningPart, changesPart, gossipPart];
  const { action } = stepActions(
    (state: Steward, event: StewardEvent): StewardStep => new StewardStep({ ...state }, event, parts),
    advance,
  );

  const byEvent = { ...handlers };
  for (const topic of parts.flatMap(({ questions = {} }) => Object.keys(questions))) {
    byEvent[questionKindOf(topic)] = takeQuestion;
    byEvent[answerKindOf(topic)] = takeAnswer;
  }
  const on = Object.entries(byEvent).map(([type, handler]) => [type, { actions: action(handler) }] as const);

  return defineRole({
    name,
    about: 'Keeps the roster for the node beside it, and tells the supervisor whom that node may talk to.',
    machine: roleSetup<Steward, StewardEvent>().createMachine({
      id: 'steward',
      context: ({ input }) => ({ ...firstStateOf(input), ...extension?.state }),
      initial: 'running',
      states: { running: { on: Object.fromEntries(on) } },
    }),
    protocols: [rosterProtocol, ...(extension?.protocols ?? [])],
    acts: [takeKey, verifyRemoval, openInvitation, decideProposal, ...(extension?.acts ?? [])],
    operations: { ...rosterOperations, ...joiningOperations, ...extension?.operations },
    knows: [],
    tasks: [],
    recovery: {
      ...asItWas,
      omits: extension?.omittedFromBackups ?? [],
      amend: ({ records, vault }) => ({ records: { ...records, ...extension?.addedByRestore }, vault }),
    },
    ticks: true,
  });
}
