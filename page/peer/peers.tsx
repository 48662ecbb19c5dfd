/** Invitations, requests of strangers, and the list of peers. */
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { shortName, type PeerList } from '../../src/apps/peers/views.ts';
import { Field, Panel, useAction } from './controls.tsx';
import { call, selectedChat, type View } from './state.ts';

export function Connect({ node, list }: View): JSX.Element {
  const { isBusy, problem, run, submit } = useAction();
  const isCopied = useSignal(false);
  const dialled = useSignal('');
  const copy = (): void =>
    run(() => navigator.clipboard.writeText(node.invitation).then(() => (isCopied.value = true)));
  const connect = submit(async (fields, form) => {
    dialled.value = (await call<{ peer: string }>('keyExchange.start', fields)).peer;
    form.reset();
  });
  if (list.peers.some(({ name, status }) => name === dialled.value && status === 'connected')) dialled.value = '';
  return (
    <Panel title="Connect">
      <div class="row ends">
        <Field label="Your invitation">
          <input readOnly value={node.invitation} onFocus={(event) => event.currentTarget.select()} />
        </Field>
        <button onClick={copy} onBlur={() => (isCopied.value = false)}>
          {isCopied.value ? 'Copied' : 'Copy'}
        </button>
      </div>
      <form onSubmit={connect} aria-busy={isBusy} autocomplete="off">
        <Field label="Their invitation">
          <input name="invitation" required placeholder="ws://…" spellcheck={false} />
        </Field>
        <div class="row ends">
          <Field label="Your name for them (optional)">
            <input name="peer" />
          </Field>
          <button class="primary">Connect</button>
        </div>
      </form>
      {list.peers.some(({ name }) => name === dialled.value) && (
        <p role="status">Waiting for {shortName(dialled.value)} to accept.</p>
      )}
      {problem}
    </Panel>
  );
}

function Request({ request: { key, fingerprint } }: { readonly request: PeerList['requests'][number] }): JSX.Element {
  const { problem, run, submit } = useAction();
  return (
    <li>
      <b class="alert">A stranger asks to connect</b>
      <code>{fingerprint}</code>
      <form
        class="row"
        autocomplete="off"
        onSubmit={submit((fields) => call('keyExchange.accept', { ...fields, peer: key }))}
      >
        <input class="grow" name="name" aria-label="Name of the stranger" placeholder="Name (optional)" />
        <button class="primary">Accept</button>
        <button type="button" onClick={() => run(() => call('peers.remove', { peer: key }))}>
          Refuse
        </button>
      </form>
      {problem}
    </li>
  );
}

export function Peers({ list: { peers, requests, refused }, work }: View): JSX.Element {
  const { problem, run } = useAction();
  const ticked = useSignal<readonly string[]>([]);
  const group = ticked.value.filter((name) => peers.some((peer) => peer.name === name));
  const tick = (name: string): void =>
    void (ticked.value = group.includes(name) ? group.filter((one) => one !== name) : [...group, name]);
  const chat = (names: readonly string[]): void =>
    run(async () => {
      selectedChat.value = (await call<{ chat: string }>('chat.start', { peers: names })).chat;
      ticked.value = [];
    });
  const authorize = (peer: string): void =>
    run(() => call('work.authorize', { peer, allowed: !work.authorized.includes(peer) }));
  const remove = (peer: string): void => {
    if (confirm(`Remove ${shortName(peer)} and forget their key?`)) run(() => call('peers.remove', { peer }));
  };

  return (
    <Panel title="Peers">
      {peers.length + requests.length === 0 && (
        <p class="quiet">No peers yet. Send your invitation, or paste one above.</p>
      )}
      <ul class="peers" aria-live="polite">
        {peers.map(({ name, fingerprint, status, handshake, introduced }) => (
          <li key={name} aria-label={name}>
            <div class="row">
              {peers.length > 1 && !introduced && (
                <input
                  type="checkbox"
                  aria-label={`Add ${name} to a group`}
                  checked={group.includes(name)}
                  onChange={() => tick(name)}
                />
              )}
              <b class="grow">{shortName(name)}</b>
              <small class={handshake === 'compatible' ? 'alert' : ''}>{handshake}</small>
              <span class={`badge ${status === 'connected' ? 'good' : 'quiet'}`}>{status}</span>
            </div>
            <code>{fingerprint}</code>
            <div class="row">
              {introduced ? (
                <small class="grow alert">Known only from a group</small>
              ) : (
                <MayTrain isAllowed={work.authorized.includes(name)} toggle={() => authorize(name)} />
              )}
              {introduced ? (
                <button onClick={() => run(() => call('keyExchange.accept', { peer: name }))}>Accept</button>
              ) : (
                <button onClick={() => chat([name])}>Chat</button>
              )}
              <button onClick={() => remove(name)}>Remove</button>
            </div>
          </li>
        ))}
        {requests.map((request) => (
          <Request key={request.key} request={request} />
        ))}
      </ul>
      {peers.length > 1 && (
        <button disabled={group.length < 2} onClick={() => chat(group)}>
          Start a group with the ticked peers
        </button>
      )}
      {problem}
      {Object.keys(refused).length > 0 && <Refusals refused={refused} />}
    </Panel>
  );
}

interface RefusalsProps {
  readonly refused: View['list']['refused'];
}

/** How many attempts were refused, by reason. */
function Refusals({ refused }: RefusalsProps): JSX.Element {
  const refusals = Object.entries(refused)
    .map(([reason, count]) => `${reason} ${count}`)
    .join(', ');
  return <small>Refused: {refusals}</small>;
}

interface MayTrainProps {
  readonly isAllowed: boolean;
  readonly toggle: () => void;
}

/** The switch that lets a peer train on this node. */
function MayTrain({ isAllowed, toggle }: MayTrainProps): JSX.Element {
  return (
    <label class="row grow">
      <input type="checkbox" role="switch" checked={isAllowed} onChange={toggle} />
      <small>May train here</small>
    </label>
  );
}
