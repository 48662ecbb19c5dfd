/**
 * Checks the table of payload security in the Noise specification (revision 34, §7.7) against Orrery's implementation.
 *
 * Every handshake message carries a secret, and claims the grades that the table gives it. Both static keys may leak at
 * any time. `--set raise=source --set message=1` claims the next stronger grade for one message, and the intruder
 * refutes it.
 */
import {
  act,
  defineRole,
  reject,
  roleSetup,
  send,
  vault,
  type IssuedCommand,
  type RoleEvent,
} from '../../../authoring/actors/define.ts';
import { Count, Schema } from '../../../authoring/actors/handlers/fields.ts';
import { protocol, type MessageOf } from '../../../authoring/actors/handlers/protocol.ts';
import {
  NonceSchema,
  PublicKeySchema,
  agreement,
  claimAgreement,
  claimSecret,
  honestPeersAgree,
  offerAgreement,
  ownKey,
  sealedSchema,
  secret,
  securityProperties,
  securityRecords,
} from '../../../authoring/protocols/security.ts';
import { nodesOf } from '../../../checker/actors/system.ts';
import { intruderModel } from '../../../checker/intruder/intruder-model.ts';
import { defineModel } from '../../../checker/model-file.ts';
import { ActRefused, defineAct } from '../../../crypto/acts.ts';
import { patternNames, patterns, type PatternName, type PayloadSecurity } from '../../../crypto/noise-patterns.ts';
import {
  isFinished,
  readMessage,
  startHandshake,
  writeMessage,
  type Handshake,
  type NoiseMessage,
} from '../../../crypto/noise.ts';
import { scenarioKey } from '../../../crypto/scenario-keys.ts';
import { toHex } from '../../../kernel/encoding/bytes.ts';

const raisable = ['nothing', 'source', 'destination'] as const;

const payloads = protocol('noise-payloads', {
  messages: {
    Noise: {
      ephemeral: Schema.optionalKey(PublicKeySchema),
      sealedKey: Schema.optionalKey(sealedSchema([['publicKey']])),
      payload: Schema.Union([NonceSchema, sealedSchema([['nonce']])]),
    },
  },
  options: { pattern: Schema.Literals(patternNames), raise: Schema.Literals(raisable), message: Count },
});

type Options = { readonly pattern: PatternName; readonly raise: string; readonly message: number };
type End = Options & { readonly self: string; readonly other: string; readonly initiator: boolean };

/** The grades of the message that a handshake has just read or written. `secret` does not tell destination 2 from 3. */
function gradesOf({ pattern, raise, message }: Options, { step }: Handshake): PayloadSecurity {
  const { source, destination } = patterns[pattern].messages[step - 1]!;
  return {
    source: step === message && raise === 'source' ? Math.min(2, source + 1) : source,
    destination:
      step === message && raise === 'destination' ? ([2, 4].find((grade) => grade > destination) ?? 5) : destination,
  };
}

const begin = defineAct('payloads/begin', ({ pattern, self, other, initiator }: End, context) => {
  const { primitives } = context;
  const own = { secret: scenarioKey(primitives, self), publicKey: primitives.publicKey(scenarioKey(primitives, self)) };
  const expected = primitives.publicKey(scenarioKey(primitives, other));
  const party = { initiator, prologue: new Uint8Array(0), own, peerKey: initiator ? expected : undefined };
  context.put('handshake', startHandshake(primitives, { pattern, cipher: 'AESGCM', hash: 'BLAKE2s' }, party), 'memory');
  context.put('expected', expected, 'memory');
  return toHex(own.publicKey);
});

/** `peer` is the expected key until one is known. */
type Passed = PayloadSecurity & {
  readonly peer: string;
  readonly isKnown: boolean;
  readonly binding: string;
  readonly step: number;
};
type Turn = { read?: Passed; written?: Passed & { readonly fields: NoiseMessage } };

const turn = defineAct(
  'payloads/turn',
  ({ end, fields }: { readonly end: End; readonly fields?: NoiseMessage }, context): Turn => {
    let state = context.get('handshake') as Handshake;
    if (isFinished(state)) throw new ActRefused('finished');
    const passed = (): Passed => {
      const peer = toHex(state.rs ?? (context.get('expected') as Uint8Array));
      return { ...gradesOf(end, state), peer, isKnown: state.rs !== null, binding: toHex(state.h), step: state.step };
    };
    const result: Turn = {};
    if (fields !== undefined) {
      state = readMessage(context.primitives, state, fields).state;
      result.read = passed();
    }
    if (!isFinished(state)) {
      const payload = context.random(32);
      const written = writeMessage(context.primitives, state, payload, (bytes) => context.random(bytes));
      state = written.state;
      context.markSecret(`payload ${state.step}`, payload);
      result.written = { ...passed(), fields: written.message };
    }
    context.put('handshake', state, 'memory');
    return result;
  },
);

function* commandsOf({ other, initiator }: End, { read, written }: Turn): Generator<IssuedCommand> {
  if (read !== undefined && read.source > 0) {
    yield claimAgreement({
      side: initiator ? 'initiator' : 'responder',
      peer: read.peer,
      binding: read.binding,
      source: read.source,
    });
  }
  if (written === undefined) return;
  const { peer, isKnown, binding, step, destination, fields } = written;
  yield offerAgreement({ peer: isKnown ? peer : '', binding });
  yield claimSecret({ secret: `payload ${step}`, peer, destination });
  yield send(other, { kind: 'Noise', ...fields });
}

type Event = RoleEvent<MessageOf<typeof payloads>>;

function react(end: End, event: Event): IssuedCommand[] {
  if (event.type === 'restored') {
    return [vault('begin', begin.call(end)), ...(end.initiator ? [vault('turn', turn.call({ end }))] : [])];
  }
  if (event.type === 'Noise') return [vault('turn', turn.call({ end, fields: event.message }))];
  if (event.type !== 'vaultDone') return event.type === 'vaultRefused' ? [reject(event.reason)] : [];
  return event.ticket === 'begin'
    ? [ownKey(event.results[0] as string)]
    : [...commandsOf(end, event.results[0] as Turn)];
}

const reacts = { actions: act<End, Event>(({ context, event }) => ({ commands: react(context, event) })) };

export const side = defineRole({
  name: 'side',
  about: 'One of the two ends of a handshake. The first initiates.',
  protocols: [payloads],
  knows: ['side'],
  tasks: [],
  acts: [begin, turn],
  records: securityRecords,
  phrases: securityProperties,
  machine: roleSetup<End, Event>().createMachine({
    id: 'side',
    context: ({ input: { self, config } }) => {
      const [first, second] = (config['known'] as { side: [string, string] }).side;
      return {
        ...(config['noise-payloads'] as Options),
        self,
        other: self === first ? second : first,
        initiator: self === first,
      };
    },
    initial: 'running',
    states: { running: { on: { restored: reacts, vaultDone: reacts, vaultRefused: reacts, Noise: reacts } } },
  }),
});

export const model = defineModel({
  name: 'noise-payloads',
  about: 'Each message of a Noise handshake is as secret and as authentic as the specification says.',
  parameters: {
    pattern: { about: 'the handshake', default: 'IK', oneOf: patternNames },
    raise: { about: 'the grade that is claimed too high', default: 'nothing', oneOf: raisable },
    message: { about: 'the message whose grade is raised', default: 1, min: 1, max: 3 },
  },
  build: (options) => {
    const sections = { 'noise-payloads': options };
    return intruderModel({
      nodes: nodesOf([{ role: side, count: 2 }], sections),
      intruder: { messages: 3, leaks: 2, leakTime: 'anytime' },
      // X has no answer that its initiator could accept.
      properties: [secret, agreement, ...(options.pattern === 'X' ? [] : [honestPeersAgree])],
      scenario: { name: 'noise-payloads', sections },
    });
  },
});
