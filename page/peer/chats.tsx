/** The chats: mode, fingerprints, messages. */
import { useSignal } from '@preact/signals';
import { Fragment, type JSX } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { membersOf, modeWords, shortName, type Chat, type Line } from '../../src/apps/peers/views.ts';
import { counted, printableLines } from '../../src/kernel/text/plain-words.ts';
import { useAction } from './controls.tsx';
import { call, selectedChat, type View } from './state.ts';

export function Chats({ node, history: { chats, lines } }: View): JSX.Element {
  const seen = useRef(new Map<string, number>()).current;
  const shown = chats.find(({ chat }) => chat === selectedChat.value);
  if (shown !== undefined) seen.set(shown.chat, lines.at(-1)?.line ?? 0);
  const hint = chats.length === 0 ? 'No chat is open. Connect to a peer, then press Chat.' : 'Choose a chat.';
  return (
    <section class="chat" aria-label="Chats">
      <div class="row wrap">
        <h2>Chats</h2>
        {chats.map((one) => {
          const unread = lines.filter(
            ({ chat, line, from }) => chat === one.chat && from !== null && line > (seen.get(chat) ?? 0),
          ).length;
          return (
            <button key={one.chat} aria-pressed={one === shown} onClick={() => (selectedChat.value = one.chat)}>
              {membersOf(one)} {unread > 0 && <span class="badge alert">{unread} new</span>}
            </button>
          );
        })}
      </div>
      {shown === undefined ? (
        <p class="empty">{hint}</p>
      ) : (
        <Conversation
          key={shown.chat}
          own={node.fingerprint}
          chat={shown}
          lines={lines.filter(({ chat }) => chat === shown.chat)}
        />
      )}
    </section>
  );
}

type Shown = { readonly chat: Chat; readonly lines: readonly Line[] };

function Conversation({ own, chat, lines }: Shown & { readonly own: string }): JSX.Element {
  const { problem, run } = useAction();
  const close = (): void => {
    if (chat.unsent > 0 && !confirm(`Close the chat, and drop ${counted(chat.unsent, 'undelivered message')}?`)) return;
    run(() => call('chat.close', { chat: chat.chat }));
  };
  return (
    <>
      <div class="row wrap mode">
        <span class={`badge ${chat.mode === 'ratchet' ? 'good' : 'bad'}`}>{chat.mode}</span>
        <small class="grow">{modeWords[chat.mode]}</small>
        <button onClick={close}>Close and erase</button>
      </div>
      {problem}
      <details open>
        <summary>Compare these fingerprints by phone or in person</summary>
        <dl>
          <dt>You</dt>
          <dd>
            <code>{own}</code>
          </dd>
          {chat.members.map(({ peer, fingerprint, state }) => (
            <Fragment key={peer}>
              <dt>
                {shortName(peer)} {state !== 'joined' && <small class="alert">{state}</small>}
              </dt>
              <dd>
                <code>{fingerprint}</code>
              </dd>
            </Fragment>
          ))}
        </dl>
      </details>
      <Lines chat={chat} lines={lines} />
      {chat.state === 'open' ? (
        <Composer chat={chat.chat} />
      ) : (
        <p class="alert" role="status">
          This chat has ended.
        </p>
      )}
    </>
  );
}

function Lines({ chat: { members }, lines }: Shown): JSX.Element {
  const log = useRef<HTMLDivElement>(null);
  const { scrollHeight = 0, scrollTop = 0, clientHeight = 0 } = log.current ?? {};
  const follows = scrollHeight - scrollTop - clientHeight < 40 || lines.at(-1)?.from === null;
  useLayoutEffect(() => {
    if (follows) log.current!.scrollTop = log.current!.scrollHeight;
  }, [lines.at(-1)?.line]);
  const delivery = (number: number): string => {
    const reached = members.filter(({ acknowledged }) => acknowledged >= number).length;
    if (reached === members.length) return 'delivered';
    return reached === 0 ? 'not delivered yet' : `delivered to ${reached} of ${members.length}`;
  };
  return (
    <div class="lines" role="log" aria-label="Messages" tabIndex={0} ref={log}>
      {lines.map(({ line, from, number, text }) => (
        <div key={line} class={from === null ? 'line own' : 'line'}>
          <small>{from === null ? `You · ${delivery(number)}` : shortName(from)}</small>
          <p dir="auto">{printableLines(text)}</p>
        </div>
      ))}
    </div>
  );
}

/** Sends messages in the order in which they were typed. The text of a refused one returns to the field. */
function Composer({ chat }: { readonly chat: string }): JSX.Element {
  const field = useRef<HTMLTextAreaElement>(null);
  const queue = useRef<Promise<unknown>>(Promise.resolve());
  const problem = useSignal('');
  useLayoutEffect(() => {
    if (!(document.activeElement instanceof HTMLInputElement)) field.current!.focus();
  }, []);
  const send = (event: Event): void => {
    event.preventDefault();
    const area = field.current!;
    const text = area.value;
    if (text.trim() === '') return;
    area.value = problem.value = '';
    queue.current = queue.current
      .then(() => call('chat.send', { chat, text }))
      .catch((error: Error) => {
        area.value = text + area.value;
        problem.value = `Not sent: ${error.message}`;
      });
  };
  const sendOnEnter = (event: KeyboardEvent): void => {
    if (event.key === 'Enter' && !event.shiftKey && !event.isComposing) send(event);
  };
  return (
    <form onSubmit={send} autocomplete="off">
      {problem.value !== '' && (
        <p class="bad" role="alert">
          {problem.value}
        </p>
      )}
      <div class="row ends">
        <textarea
          class="grow"
          ref={field}
          rows={1}
          aria-label="Message"
          placeholder="Message"
          spellcheck={false}
          onKeyDown={sendOnEnter}
        />
        <button class="primary">Send</button>
      </div>
    </form>
  );
}
