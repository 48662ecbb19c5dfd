/** The chat page of `orrery serve`. What a model writes is shown as text, never as markup. */
import { render, type JSX } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { groupDigits, printable, printableLines } from '../../src/kernel/text/plain-words.ts';
import { followTheme } from '../state/theme.ts';
import type { ModelCard } from './client.ts';
import { clear, connect, exchanges, model, needsKey, problem, running, send } from './conversation.ts';

/** A model without a chat template seldom stops by itself. */
const continuedTokens = 128;

function App(): JSX.Element {
  const card = model.value;
  const last = exchanges.value.at(-1);
  const announced =
    last === undefined ? '' : last.note === undefined ? 'The model is writing.' : `${last.answer} (${last.note})`;
  return (
    <>
      <header>
        <h1>{printable(card?.id ?? 'Orrery')}</h1>
        <small>{card && `context of ${groupDigits(card.context_length)} tokens`}</small>
        <button type="button" disabled={last === undefined || running.value !== undefined} onClick={clear}>
          New chat
        </button>
      </header>
      <main>
        <Exchanges card={card} />
        <p class="problem" role="alert">
          {printableLines(problem.value)}
        </p>
        {needsKey.value && <KeyForm />}
        {card === undefined && !needsKey.value && problem.value !== '' && (
          <button onClick={() => void connect()}>Try again</button>
        )}
        {card !== undefined && <Composer card={card} />}
        {/* A screen reader gets each answer once and whole. */}
        <p class="unseen" role="status">
          {printableLines(announced)}
        </p>
      </main>
    </>
  );
}

function Exchanges({ card }: { readonly card: ModelCard | undefined }): JSX.Element {
  const log = useRef<HTMLDivElement>(null);
  const { scrollHeight = 0, scrollTop = 0, clientHeight = 0 } = log.current ?? {};
  const follows = scrollHeight - scrollTop - clientHeight < 40 || exchanges.value.at(-1)?.answer === '';
  useLayoutEffect(() => {
    if (follows) log.current!.scrollTop = log.current!.scrollHeight;
  });
  const hint =
    card?.chat === true
      ? 'Write a message, and the model answers.'
      : 'This model has no chat template. It continues your text.';
  return (
    <div class="exchanges" role="log" aria-live="off" aria-label="Conversation" tabIndex={0} ref={log}>
      {card !== undefined && exchanges.value.length === 0 && <p class="empty">{hint}</p>}
      {exchanges.value.map(({ prompt, answer, note }, index) => (
        <article key={index}>
          <h2 class="unseen">You</h2>
          <p class="prompt" dir="auto">
            {printableLines(prompt)}
          </p>
          <h2 class="unseen">The model</h2>
          <p class="answer" dir="auto" aria-busy={note === undefined}>
            {card?.chat === false && <span class="quiet">{printableLines(prompt)}</span>}
            {printableLines(answer)}
          </p>
          <small>{note}</small>
        </article>
      ))}
    </div>
  );
}

function KeyForm(): JSX.Element {
  const field = useRef<HTMLInputElement>(null);
  useLayoutEffect(() => field.current!.focus(), []);
  const submit = (event: Event): void => {
    event.preventDefault();
    void connect(field.current!.value.trim());
  };
  return (
    <form class="row" onSubmit={submit}>
      <label class="key">
        The key in the server's key file{' '}
        <input ref={field} type="password" autocomplete="off" pattern="[ -~]+" required />
      </label>
      <button class="primary">Use the key</button>
    </form>
  );
}

function Composer({ card }: { readonly card: ModelCard }): JSX.Element {
  const field = useRef<HTMLTextAreaElement>(null);
  const [temperature, tokens] = [useRef<HTMLInputElement>(null), useRef<HTMLInputElement>(null)];
  useLayoutEffect(() => field.current!.focus(), [needsKey.value, exchanges.value.length === 0]);
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    const area = field.current!;
    const prompt = area.value;
    if (prompt.trim() === '' || running.value !== undefined) return;
    area.value = '';
    area.focus();
    const settings = {
      temperature: temperature.current!.valueAsNumber,
      tokensMax: tokens.current!.valueAsNumber || undefined,
    };
    if (!(await send(prompt, settings))) area.value = prompt + area.value;
  };
  const sendOnEnter = (event: KeyboardEvent): void => {
    if (event.key !== 'Enter' || event.shiftKey || event.isComposing) return;
    event.preventDefault();
    field.current!.form!.requestSubmit();
  };
  const stop = (): void => {
    running.value?.abort();
    field.current!.focus();
  };
  const usualTokens = card.chat ? '' : Math.min(continuedTokens, card.context_length >> 1);
  return (
    <form class="composer" onSubmit={submit} autocomplete="off">
      <textarea
        ref={field}
        rows={1}
        aria-label="Message"
        aria-describedby="keys"
        placeholder="Message"
        onKeyDown={sendOnEnter}
      />
      <div class="row">
        <label>
          Temperature <input ref={temperature} type="number" min={0} max={2} step="any" defaultValue={0.7} required />
        </label>
        <label>
          Tokens at most{' '}
          <input
            ref={tokens}
            type="number"
            min={1}
            max={card.context_length}
            defaultValue={usualTokens}
            required={!card.chat}
          />
        </label>
        <small id="keys">Enter sends, Escape stops</small>
        {running.value === undefined ? (
          <button key="send" class="primary">
            Send
          </button>
        ) : (
          <button key="stop" type="button" onClick={stop}>
            Stop
          </button>
        )}
      </div>
    </form>
  );
}

followTheme();
addEventListener('keydown', ({ key }) => {
  if (key === 'Escape') running.value?.abort();
});
render(<App />, document.body);
void connect();
