/**
 * The public-key protocol of Needham and Schroeder (1978), with Lowe's attack (1995) and his fix.
 *
 *   Open     A → B: {Na, A} for B
 *   Reply    B → A: {Na, Nb} for A      with the fix: {Na, Nb, B} for A
 *   Confirm  A → B: {Nb} for B
 *
 * party-00 calls both others, and the intruder has the key of party-02. `orrery check examples/needham-schroeder.ts`
 * finds that it can pose as party-00 to party-01. With `--set fixed=true` it cannot.
 */
import {
  act,
  ActRefused,
  agreement,
  concatBytes,
  defineAct,
  defineRole,
  equalBytes,
  honestPeersAgree,
  observe,
  protocol,
  PublicKeySchema,
  reject,
  roleSetup,
  scenarioKey,
  Schema,
  sealedSchema,
  secret,
  securityProperties,
  securityObservations,
  send,
  toHex,
  vault,
  type ActContext,
  type IssuedCommand,
  type MessageOf,
  type RoleEvent,
} from 'orrery';
import { defineModel, intruderModel, nodesOf } from 'orrery/checker';

const needhamSchroeder = protocol('needham-schroeder', {
  messages: {
    Open: { ephemeral: PublicKeySchema, sealed: sealedSchema([['nonce', 'publicKey']]) },
    Reply: {
      ephemeral: PublicKeySchema,
      sealed: sealedSchema([
        ['nonce', 'nonce'],
        ['nonce', 'nonce', 'publicKey'],
      ]),
    },
    Confirm: { ephemeral: PublicKeySchema, sealed: sealedSchema([['nonce']]) },
  },
  observations: securityObservations,
  options: { fixed: Schema.Boolean },
});

// Public-key encryption, from an ephemeral key and a cipher.

type Box = { readonly ephemeral: Uint8Array; readonly sealed: Uint8Array };

const zeros = new Uint8Array(12);
const keyOf = ({ primitives }: ActContext, node: string): Uint8Array =>
  primitives.publicKey(scenarioKey(primitives, node));

function encrypt(context: ActContext, to: string, ...parts: Uint8Array[]): Box {
  const { primitives } = context;
  const once = context.random(32);
  const ephemeral = primitives.publicKey(once);
  const key = primitives.hash('SHA256', primitives.agree(once, keyOf(context, to))!);
  return { ephemeral, sealed: primitives.seal('ChaChaPoly', key, zeros, ephemeral, concatBytes(...parts)) };
}

/** Decrypts values of 32 bytes, which must equal the expected ones. Null stands for any value. */
function decrypt(context: ActContext, { ephemeral, sealed }: Box, ...expected: (Uint8Array | null)[]): Uint8Array[] {
  const { primitives } = context;
  const shared = primitives.agree(context.get('key') as Uint8Array, ephemeral);
  const plain = shared && primitives.open('ChaChaPoly', primitives.hash('SHA256', shared), zeros, ephemeral, sealed);
  if (plain?.length !== 32 * expected.length) throw new ActRefused('notAuthentic');
  return expected.map((value, index) => {
    const part = plain.slice(32 * index, 32 * index + 32);
    if (value !== null && !equalBytes(value, part)) throw new ActRefused('unexpected');
    return part;
  });
}

// The acts. Each returns what the node says and observes, which is public.

type Turn = { readonly self: string; readonly peer: string; readonly fixed: boolean; readonly box: Box };
type Said = {
  readonly message?: Box & { readonly kind: string };
  readonly run?: { readonly peer: string; readonly binding: string };
  readonly finished?: 'initiator' | 'responder';
};

/** Takes the nonces of a run out of the vault, so that its next message is accepted once. */
function take(context: ActContext, handle: string): Uint8Array[] {
  const nonces = context.get(handle) as Uint8Array[] | null | undefined;
  if (nonces === undefined || nonces === null) throw new ActRefused('unexpected');
  context.put(handle, null, 'memory');
  return nonces;
}

function runOf(context: ActContext, peer: string, side: string, nonces: Uint8Array[]): Required<Said>['run'] {
  context.markSecret(`nonce as ${side} with ${peer}`, nonces[side === 'initiator' ? 0 : 1]!);
  return {
    peer: toHex(keyOf(context, peer)),
    binding: toHex(context.primitives.hash('SHA256', concatBytes(...nonces))),
  };
}

const loadKey = defineAct('party/key', ({ self }: Pick<Turn, 'self'>, context) => {
  context.put('key', scenarioKey(context.primitives, self), 'disk');
  return toHex(keyOf(context, self));
});

const call = defineAct('party/call', ({ self, peer }: Pick<Turn, 'self' | 'peer'>, context): Said => {
  const na = context.random(32);
  context.put(`called/${peer}`, [na], 'memory');
  return { message: { kind: 'Open', ...encrypt(context, peer, na, keyOf(context, self)) } };
});

const readers = {
  Open: defineAct('party/reply', ({ self, peer, fixed, box }: Turn, context): Said => {
    if (context.list('answered/').length > 0) throw new ActRefused('busy');
    const nonces = [decrypt(context, box, null, keyOf(context, peer))[0]!, context.random(32)];
    context.put(`answered/${peer}`, nonces, 'memory');
    const reply = encrypt(context, peer, ...nonces, ...(fixed ? [keyOf(context, self)] : []));
    return { message: { kind: 'Reply', ...reply }, run: runOf(context, peer, 'responder', nonces) };
  }),
  Reply: defineAct('party/confirm', ({ peer, fixed, box }: Turn, context): Said => {
    const nonces = decrypt(
      context,
      box,
      ...take(context, `called/${peer}`),
      null,
      ...(fixed ? [keyOf(context, peer)] : []),
    ).slice(0, 2);
    const message = { kind: 'Confirm', ...encrypt(context, peer, nonces[1]!) };
    return { message, run: runOf(context, peer, 'initiator', nonces), finished: 'initiator' };
  }),
  Confirm: defineAct('party/finish', ({ peer, box }: Turn, context): Said => {
    const nonces = take(context, `answered/${peer}`);
    decrypt(context, box, nonces[1]!);
    return { run: runOf(context, peer, 'responder', nonces), finished: 'responder' };
  }),
};

// The role.

function* commandsOf(peer: string, { message, run, finished: side }: Said): Generator<IssuedCommand> {
  if (run !== undefined && side !== undefined) {
    yield observe('agreement-claimed', { side, ...run });
    // The protocol has no forward secrecy.
    yield observe('secret-claimed', { secret: `nonce as ${side} with ${peer}`, peer: run.peer, destination: 2 });
  }
  if (run !== undefined && message !== undefined) yield observe('agreement-offered', run);
  if (message !== undefined) yield send(peer, message);
}

type Context = { readonly self: string; readonly calls: readonly string[]; readonly fixed: boolean };
type Event = RoleEvent<MessageOf<typeof needhamSchroeder>>;

function react({ self, calls, fixed }: Context, event: Event): IssuedCommand[] {
  if (event.type === 'restored') {
    return [vault('', loadKey.call({ self })), ...calls.map((peer) => vault(peer, call.call({ self, peer })))];
  }
  if ('message' in event) {
    return [vault(event.from, readers[event.type].call({ self, peer: event.from, fixed, box: event.message }))];
  }
  if (event.type !== 'vaultDone') return event.type === 'vaultRefused' ? [reject(event.reason)] : [];
  return event.ticket === ''
    ? [observe('key-owned', { key: event.results[0] as string })]
    : [...commandsOf(event.ticket as string, event.results[0] as Said)];
}

const reacts = { actions: act<Context, Event>(({ context, event }) => ({ commands: react(context, event) })) };

export const party = defineRole({
  name: 'party',
  about: 'Answers one call. The first party also calls all others.',
  protocols: [needhamSchroeder],
  knows: ['party'],
  tasks: [],
  acts: [loadKey, call, ...Object.values(readers)],
  phrases: securityProperties,
  machine: roleSetup<Context, Event>().createMachine({
    id: 'party',
    context: ({ input: { self, config } }) => {
      const [first, ...others] = (config['known'] as { party: string[] }).party;
      return { self, calls: self === first ? others : [], ...(config['needham-schroeder'] as { fixed: boolean }) };
    },
    initial: 'running',
    states: {
      running: {
        on: { restored: reacts, vaultDone: reacts, vaultRefused: reacts, Open: reacts, Reply: reacts, Confirm: reacts },
      },
    },
  }),
});

export default defineModel({
  name: 'needham-schroeder',
  about: 'Two parties authenticate each other by nonces, and the intruder is a third.',
  parameters: { fixed: { about: 'whether the reply names its sender, as Lowe proposed', default: false } },
  build: ({ fixed }) => {
    const sections = { 'needham-schroeder': { fixed } };
    return intruderModel({
      nodes: nodesOf([{ role: party, count: 3 }], sections),
      intruder: { messages: 6, insiders: ['party-02'] },
      properties: [secret, agreement, honestPeersAgree],
      scenario: { name: 'needham-schroeder', sections },
    });
  },
});
