/** Byzantine peers that attack the handshakes of the others. */
import {
  defineAdversary,
  ownPrefix,
  type AdversaryCommand,
  type AdversaryDefinition,
  type OverheardFrame,
  type AdversaryReaction,
} from '../../authoring/actors/adversaries/define.ts';
import { send, vault } from '../../authoring/actors/define.ts';
import { forgetEntries } from '../../crypto/acts.ts';
import type { Value } from '../../kernel/codec.ts';
import type { InputEvent, Message } from '../../kernel/contract.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { forgetSession, initiate, proceed } from '../../protocols/peers/handshake/acts.ts';
import { identityHandle, loadIdentity, scenarioKeys } from '../../protocols/peers/handshake/identity.ts';
import type { HandshakeStep } from '../../protocols/peers/handshake/steps.ts';
import {
  fieldsOf,
  handshakeKinds,
  prologue,
  protocolVersion,
  type HandshakeMessage,
} from '../../protocols/peers/sessions/messages.ts';
import { sessionOptionsOf } from '../../protocols/peers/sessions/options.ts';

type Caller = {
  readonly handshake: keyof typeof handshakeKinds;
  readonly victims: readonly NodeId[];
  readonly keys: readonly Uint8Array[];
  readonly calls: number;
};

interface Calling {
  /** Whether it sends the third message. */
  readonly finishes?: boolean;
  readonly spoil?: (hello: Message, call: number) => Message;
}

const tick = `${ownPrefix}call`;
const nextCall: AdversaryCommand = { type: 'arm', id: tick, delayUs: 50_000, event: tick };
/** How many handshakes a caller keeps in its vault. */
const keptMax = 64;

/** The victims are called in turn. */
const placeOf = ({ victims }: Caller, call: number): { link: NodeId; session: string } => ({
  link: victims[call % victims.length]!,
  session: `call.${call}`,
});

function callNext(memory: Caller): AdversaryReaction<Caller> {
  const { calls, handshake, keys } = memory;
  const command = vault(
    `${ownPrefix}hello ${calls}`,
    ...(calls < keptMax ? [] : [forgetSession.call(placeOf(memory, calls - keptMax))]),
    forgetEntries.call({ handles: [identityHandle] }),
    loadIdentity.call({}),
    initiate.call({ ...placeOf(memory, calls), handshake, prologue, peerKey: keys[calls % keys.length]! }),
  );
  return { memory: { ...memory, calls: calls + 1 }, say: [command, nextCall] };
}

function sendWritten(memory: Caller, { ticket, results }: InputEvent, { spoil }: Calling): AdversaryReaction<Caller> {
  const [what, call] = (ticket as string).slice(ownPrefix.length).split(' ');
  const result = (results as readonly Value[]).at(-1);
  if (what === 'keys') return { memory: { ...memory, keys: result as Uint8Array[] }, say: [nextCall] };
  const { link, session } = placeOf(memory, Number(call));
  const kinds: readonly string[] = handshakeKinds[memory.handshake];
  const { written } = result as HandshakeStep;
  if (written === null) return {};
  if (what === 'proof') return { say: [send(link, { kind: kinds[2]!, session, ...written.fields })] };
  const hello = { kind: kinds[0]!, session, version: protocolVersion, ...written.fields };
  return { say: [send(link, spoil?.(hello, Number(call)) ?? hello), { type: 'act', what: 'began a handshake' }] };
}

/** Begins twenty handshakes a second, each under a fresh key. The role that it wraps never runs. */
function caller(name: string, about: string, calling: Calling): AdversaryDefinition {
  return defineAdversary<Caller>({
    name,
    about,
    roles: ['peer'],
    tap: 'own',
    overhears: [],
    copies: 1,
    reads: {},
    start({ config, honest }) {
      const { handshake, pattern } = sessionOptionsOf(config);
      return { handshake: handshake === 'compatible' ? handshake : pattern, victims: honest, keys: [], calls: 0 };
    },
    notice(memory, event) {
      if (event.type === tick) return callNext(memory);
      return event.type === 'vaultDone' ? sendWritten(memory, event, calling) : {};
    },
    hear({ victims, handshake }, { event }) {
      if (event.type === 'restored' && victims.length > 0) {
        return { give: [], say: [vault(`${ownPrefix}keys`, scenarioKeys.call({ nodes: victims }))] };
      }
      if (calling.finishes !== true || event.type !== handshakeKinds[handshake][1]) return { give: [] };
      const reply = event['message'] as HandshakeMessage;
      const call = proceed.call({ link: event['from'] as NodeId, session: reply.session, fields: fieldsOf(reply) });
      return { give: [], say: [vault(`${ownPrefix}proof ${reply.session.split('.')[1]}`, call)] };
    },
  });
}

/** Plays its role, and also sends each handshake message of an honest peer to one of its ends. */
function repeater(name: string, about: string, end: 'from' | 'to'): AdversaryDefinition {
  return defineAdversary<readonly NodeId[]>({
    name,
    about,
    roles: ['peer'],
    tap: 'allHonest',
    overhears: Object.values(handshakeKinds).flat(),
    copies: 1,
    reads: {},
    start: ({ honest }) => honest,
    notice(honest, event) {
      const heard = event as unknown as OverheardFrame;
      return honest.includes(heard[end])
        ? { say: [send(heard[end], heard.message), { type: 'act', what: 'repeated a message' }] }
        : {};
    },
  });
}

export const sessionAdversaries: readonly AdversaryDefinition[] = [
  caller('identity-flood', 'Completes twenty handshakes a second, each under a fresh key.', { finishes: true }),
  caller('slow-handshakes', 'Begins twenty handshakes a second, and finishes none.', {}),
  caller('bad-keys', 'Begins handshakes with keys of low order or wrong length.', {
    spoil: (hello, call) => ({
      ...hello,
      ['key' in hello ? 'key' : 'ephemeral']: new Uint8Array(call % 7 === 0 ? 31 : 32),
    }),
  }),
  caller('other-version', 'Begins handshakes of an unknown version.', {
    spoil: (hello) => ({ ...hello, version: '2.0' }),
  }),
  repeater('handshake-replay', 'Sends the handshake messages of honest peers to their receivers again.', 'to'),
  repeater('handshake-reflection', 'Sends the handshake messages of honest peers back to their senders.', 'from'),
];
