/** The page's copy of the node's state, and its calls to the node. */
import { signal } from '@preact/signals';
import { pathOf, type Call } from '../../src/apps/peers/routes.ts';
import type {
  Encryption,
  History,
  NodeStatus,
  PeerList,
  ProxyState,
  Training,
  Work,
} from '../../src/apps/peers/views.ts';

export interface View {
  readonly node: NodeStatus;
  readonly list: PeerList;
  readonly history: History;
  readonly encryption: Encryption;
  readonly proxy: ProxyState;
  readonly training: Training;
  readonly work: Work;
}

export const view = signal<View | undefined>(undefined);
/** Why the view is not up to date. */
export const outage = signal('');
export const selectedChat = signal<string | undefined>(undefined);

/** Moves the token from the address bar to the storage of this tab. */
export function takeToken(): void {
  if (location.hash === '') return;
  sessionStorage.setItem('token', location.hash.slice(1));
  history.replaceState(null, '', '/');
}

export const call: Call = (operation, input = {}) =>
  request(pathOf(operation), { method: 'POST', body: JSON.stringify(input) });

export async function request<Result>(path: string, options: RequestInit = {}): Promise<Result> {
  const headers = { Authorization: `Bearer ${sessionStorage.getItem('token')}`, 'Content-Type': 'application/json' };
  const response = await fetch(path, { ...options, headers }).catch(() => {
    throw new Error('The node does not answer. Start it, and open the address that "orrery peer page" prints.');
  });
  if (response.status === 401) {
    throw new Error('This page has no valid token. Open the address that "orrery peer page" prints.');
  }
  const answer = (await response.json()) as { message?: string };
  if (!response.ok) throw new Error(answer.message);
  return answer as Result;
}

async function read(node: NodeStatus): Promise<View> {
  const known = view.value?.history.lines ?? [];
  const [list, news, encryption, proxy, training, work] = await Promise.all([
    call<PeerList>('peers.list'),
    call<History>('chat.history', { after: known.at(-1)?.line ?? 0 }),
    call<Encryption>('encryption.get'),
    call<ProxyState>('proxy.get'),
    call<Training>('training.status'),
    call<Work>('work.status'),
  ]);
  const kept = known.filter(({ chat, line }) => news.chats.some((one) => one.chat === chat && line >= one.firstLine));
  return {
    node,
    list,
    encryption,
    proxy,
    training,
    work,
    history: { chats: news.chats, lines: [...kept, ...news.lines] },
  };
}

/** Reads the state again after each change, at most five times a second. */
export async function follow(): Promise<never> {
  for (;;) {
    try {
      const after = outage.value === '' ? view.value?.node.version : undefined;
      view.value = await read(await call<NodeStatus>('node.status', { after }));
      // A chat that a peer starts never replaces the one on the screen, or a message could reach the wrong person.
      selectedChat.value ??= view.value.history.chats[0]?.chat;
      outage.value = '';
    } catch (error) {
      outage.value = (error as Error).message;
      if (view.value !== undefined) view.value = { ...view.value, history: { ...view.value.history, lines: [] } };
    }
    await new Promise((done) => setTimeout(done, outage.value === '' ? 200 : 2_000));
  }
}
