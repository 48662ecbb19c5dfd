/**
 * Roles that use every part of the vault, with planted secrets. The key never changes, so only a counter on the disk
 * keeps nonces apart, and the speaker sends in the very step that raises it.
 */
import {
  ActRefused,
  Count,
  defineAct,
  Private,
  privateHandle,
  protocol,
  role,
  Schema,
  sessionHandle,
  type PrivateRef,
  type SessionCipher,
} from 'orrery';

// Computed, because a run folder keeps a copy of this file.
const plant = (text: string): Uint8Array => new TextEncoder().encode(text.toUpperCase());
export const planted = { key: plant('a planted key of thirty-two byte'), text: plant('a planted private text') };
export const attached = plant('an attachment. '.repeat(200));

const nonceOf = (count: number): Uint8Array => new TextEncoder().encode(String(count).padStart(12, '0'));
const nothing = new Uint8Array(0);

export const counting: SessionCipher<{ key: Uint8Array; next: number }> = {
  name: 'counting',
  seal: ({ key, next }, plaintext, { primitives }) => ({
    state: { key, next: next + 1 },
    sealed: new Uint8Array([...nonceOf(next), ...primitives.seal('AESGCM', key, nonceOf(next), nothing, plaintext)]),
  }),
  open(state, sealed, { primitives, put }) {
    const nonce = sealed.slice(0, 12);
    put('nonce', new TextDecoder().decode(nonce), 'memory');
    const plaintext =
      nonce.length < 12 ? undefined : primitives.open('AESGCM', state.key, nonce, nothing, sealed.slice(12));
    if (plaintext === undefined) throw new ActRefused('notAuthentic');
    return { state, plaintext };
  },
};

/** Installs the session with the next thousand nonces. */
export const lease = defineAct('test/lease', ({ peer }: { peer: string }, vault) => {
  const next = Number(vault.get('counter') ?? 0) + 1_000;
  vault.put('counter', next, 'disk');
  vault.put('key', planted.key, 'disk');
  vault.put(sessionHandle(peer, 's'), { cipher: 'counting', state: { key: planted.key, next } }, 'memory');
  return next;
});

const compose = defineAct('test/compose', (_: Record<string, never>, vault) => {
  vault.put(privateHandle('text'), planted.text, 'memory');
  return { attachment: vault.blobs.write(attached), salt: vault.primitives.publicKey(vault.random(32)) };
});

type Blob = { blob: string; bytes: number };

const read = defineAct('test/read', ({ text, attachment }: { text: PrivateRef; attachment: Blob }, vault) => {
  vault.put(privateHandle('last'), vault.get(text.private)!, 'memory');
  const intact =
    String(vault.get(text.private)) === String(planted.text) &&
    String(vault.blobs.read(attachment)) === String(attached);
  return { nonce: vault.get('nonce')!, intact };
});

export const whispers = protocol('whispers', {
  messages: { Whisper: { n: Count, text: Private, attachment: Schema.Struct({ blob: Schema.String, bytes: Count }) } },
  sealed: ['Whisper'],
  keys: { Whisper: ['n'] },
  observations: { heard: { nonce: Schema.String, intact: Schema.Boolean } },
});

const [speakerId, listenerId] = ['speaker-00', 'listener-00'];

export const speaker = role('speaker', {
  protocol: whispers,
  acts: [lease, compose],
  ciphers: [counting],
  state: { n: 0, attachment: { blob: '', bytes: 0 } },
  start(node) {
    node.vault('compose', compose.call({}));
    node.every('20ms', 'speak');
  },
  timers: {
    speak(node) {
      node.set({ n: node.state.n + 1 });
      node.vault('lease', lease.call({ peer: listenerId }));
      node.sendSealed(listenerId, 's', 'Whisper', { ...node.state, text: { private: privateHandle('text') } });
    },
  },
  on: {
    vaultDone({ ticket, results }, node) {
      if (ticket === 'compose') node.set({ attachment: (results[0] as { attachment: Blob }).attachment });
    },
    operation({ id, name, input }, node) {
      if (name === 'echo') node.answer(id, input);
      else if (name !== 'ignore') node.decline(id, 'unknownOperation');
    },
  },
});

export const listener = role('listener', {
  protocol: whispers,
  acts: [lease, read],
  ciphers: [counting],
  concludes: true,
  state: { heard: 0 },
  start: (node) => node.vault('lease', lease.call({ peer: speakerId })),
  on: {
    Whisper: ({ text, attachment }, node) => node.vault('read', read.call({ text, attachment })),
    vaultDone({ ticket, results }, node) {
      if (ticket !== 'read') return;
      node.observe('heard', results[0] as { nonce: string; intact: boolean });
      node.set({ heard: node.state.heard + 1 });
      if (node.state.heard === 12) node.finish();
    },
  },
});
