/** The switches for encryption and proxy. They show the node's state, and move only when the node has changed it. */
import type { JSX } from 'preact';
import { handshakeWords, modeWords } from '../../src/apps/peers/views.ts';
import { Field, Panel, useAction } from './controls.tsx';
import { call, type View } from './state.ts';

type ChoiceProps = { readonly label: string; readonly name: string; readonly value: string; readonly words: object };

function Choice({ label, name, value, words }: ChoiceProps): JSX.Element {
  const { problem, run } = useAction();
  return (
    <Field label={label}>
      <select
        value={value}
        onChange={({ currentTarget }) => run(() => call('encryption.set', { [name]: currentTarget.value }))}
      >
        {Object.keys(words).map((word) => (
          <option key={word}>{word}</option>
        ))}
      </select>
      {problem}
    </Field>
  );
}

export function Settings({ encryption: { handshake, mode }, proxy }: View): JSX.Element {
  const { isBusy, problem, run, submit } = useAction();
  const turnOn = submit(({ url }, form) => call('proxy.set', { url }).then(() => form.reset()));
  const toggle = (event: Event): void => {
    event.preventDefault();
    if (proxy.url === null) (event.currentTarget as HTMLInputElement).form!.requestSubmit();
    else run(() => call('proxy.set', { url: null }));
  };
  return (
    <Panel title="Encryption and proxy">
      <div class="row">
        <Choice label="Handshake" name="handshake" value={handshake} words={handshakeWords} />
        <Choice label="Mode of new chats" name="mode" value={mode} words={modeWords} />
      </div>
      {handshake !== 'hardened' && <small class="bad">{handshakeWords[handshake]}</small>}
      {mode !== 'ratchet' && <small class="bad">{modeWords[mode]}</small>}
      <form onSubmit={turnOn} aria-busy={isBusy} autocomplete="off">
        <label class="row">
          <input type="checkbox" role="switch" checked={proxy.url !== null} onClick={toggle} />
          Dial through a proxy
        </label>
        {proxy.url === null ? (
          <input
            name="url"
            required
            aria-label="Proxy address"
            placeholder="socks5://127.0.0.1:9050"
            spellcheck={false}
          />
        ) : (
          <code>{proxy.url}</code>
        )}
        {proxy.url !== null && proxy.lastFailure !== null && (
          <small class="bad">Last failure: {proxy.lastFailure}</small>
        )}
      </form>
      {problem}
    </Panel>
  );
}
