/** A debugger for tests of `replay --break-at`. */
import type { Debugger as Protocol } from 'node:inspector';

/** Speaks the protocol of Node's inspector over its socket. */
export class Debugger {
  readonly #socket: WebSocket;
  readonly #waiting: { readonly matches: (message: Answer) => boolean; readonly tell: (message: Answer) => void }[] =
    [];
  readonly #heard: Answer[] = [];
  #asked = 0;

  constructor(socket: WebSocket) {
    this.#socket = socket;
    socket.addEventListener('message', ({ data }) => {
      const message = JSON.parse(String(data)) as Answer;
      this.#heard.push(message);
      for (const waiting of this.#waiting) if (waiting.matches(message)) waiting.tell(message);
    });
  }

  static async attach(port: number): Promise<Debugger> {
    const list = (await (await fetch(`http://127.0.0.1:${port}/json/list`)).json()) as {
      webSocketDebuggerUrl: string;
    }[];
    const socket = new WebSocket(list[0]!.webSocketDebuggerUrl);
    await new Promise((resolve) => socket.addEventListener('open', resolve));
    return new Debugger(socket);
  }

  get heard(): readonly Answer[] {
    return this.#heard;
  }

  wait(matches: (message: Answer) => boolean): Promise<Answer> {
    const already = this.#heard.find(matches);
    return already === undefined
      ? new Promise((tell) => this.#waiting.push({ matches, tell }))
      : Promise.resolve(already);
  }

  ask(method: string, params: object = {}): Promise<Answer> {
    const id = (this.#asked += 1);
    this.#socket.send(JSON.stringify({ id, method, params }));
    return this.wait((message) => message.id === id);
  }

  close(): void {
    this.#socket.close();
  }
}

export interface Answer {
  readonly id?: number;
  readonly method?: string;
  readonly params?: Protocol.PausedEventDataType & Protocol.ScriptParsedEventDataType;
  readonly result?: { readonly result?: { readonly value?: unknown } };
}
