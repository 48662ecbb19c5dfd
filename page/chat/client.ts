/** The page's client of the endpoint (src/apps/inference/endpoint.ts). */

export interface ModelCard {
  readonly id: string;
  readonly context_length: number;
  /** Whether it has a chat template. Other models continue a text. */
  readonly chat: boolean;
}

export interface Chunk {
  readonly choices: readonly {
    readonly delta?: { readonly content?: string };
    readonly text?: string;
    readonly finish_reason: 'stop' | 'length' | null;
  }[];
  readonly usage?: { readonly completion_tokens: number } | null;
}

interface Failure {
  readonly error?: { readonly message: string; readonly code: string };
}

export class EndpointError extends Error {
  static override readonly name = 'EndpointError';
  override readonly name = 'EndpointError';
  readonly code: string;

  constructor({ message, code }: NonNullable<Failure['error']>) {
    super(message);
    this.code = code;
  }
}

const unreachable = (): never => {
  throw new EndpointError({
    code: 'unreachable',
    message: 'The connection to the server failed. Check that "orrery serve" still runs.',
  });
};

async function request(path: string, key: string, init: RequestInit = {}): Promise<Response> {
  const headers = { 'Content-Type': 'application/json', ...(key === '' ? {} : { Authorization: `Bearer ${key}` }) };
  const response = await fetch(path, { ...init, headers }).catch(unreachable);
  if (response.ok) return response;
  const { error } = (await response.json().catch(() => ({}))) as Failure;
  throw new EndpointError(error ?? { code: 'unknown', message: `The server answered with status ${response.status}.` });
}

export async function modelCard(key: string): Promise<ModelCard> {
  return ((await (await request('v1/models', key)).json()) as { data: [ModelCard] }).data[0];
}

/** The chunks of a streamed completion, from server-sent events. A stream that ends without `[DONE]` was cut off. */
export async function* streamed(
  path: string,
  key: string,
  body: object,
  signal: AbortSignal,
): AsyncGenerator<Chunk, void> {
  const asked = JSON.stringify({ ...body, stream: true, stream_options: { include_usage: true } });
  const response = await request(path, key, { method: 'POST', body: asked, signal });
  const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader();
  for (let rest = ''; ;) {
    const { value } = await reader.read().catch(unreachable);
    const lines = (rest + (value ?? unreachable())).split('\n');
    rest = lines.pop()!;
    for (const line of lines.filter((one) => one.startsWith('data: '))) {
      if (line === 'data: [DONE]') return;
      const chunk = JSON.parse(line.slice('data: '.length)) as Chunk & Failure;
      if (chunk.error !== undefined) throw new EndpointError(chunk.error);
      yield chunk;
    }
  }
}
