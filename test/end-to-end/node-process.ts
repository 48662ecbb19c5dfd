/** `orrery node` as a process, with the lines that it has logged. */
import { startOrrery, type Start, type Started } from './orrery-process.ts';

export interface LoggedLine {
  readonly level: string;
  readonly run: string;
  readonly code: string;
  readonly node: string;
  readonly message: string;
  readonly frame?: string;
  readonly data?: Readonly<Record<string, unknown>>;
}

export class NodeProcess {
  readonly #child: Started;
  readonly #exited: Promise<number | null>;
  readonly lines: LoggedLine[] = [];
  /** What was no line of JSON. */
  readonly rest: string[] = [];
  #wake: (() => void)[] = [];
  #torn = '';

  constructor(
    folder: string,
    id: string,
    flags: readonly string[] = [],
    environment: Readonly<Record<string, string>> = {},
    release?: string,
    start: Start = startOrrery,
  ) {
    this.#child = start(['node', '--config', `${id}.yaml`, ...flags], { folder, environment, release });
    this.#child.stderr!.setEncoding('utf8').on('data', (text: string) => this.#read(text));
    this.#exited = new Promise((resolve) =>
      this.#child.on('close', (code) => {
        resolve(code);
        this.#looked();
      }),
    );
  }

  #read(text: string): void {
    const lines = (this.#torn + text).split('\n');
    this.#torn = lines.pop()!;
    for (const line of lines) {
      if (line.startsWith('{')) this.lines.push(JSON.parse(line) as LoggedLine);
      else this.rest.push(line);
    }
    this.#looked();
  }

  #looked(): void {
    for (const look of this.#wake.splice(0)) look();
  }

  /** Resolves with the first line that fits, as soon as it is written. */
  async says(fits: (line: LoggedLine) => boolean): Promise<LoggedLine> {
    for (;;) {
      const line = this.lines.find(fits);
      if (line !== undefined) return line;
      if (this.#child.exitCode !== null) throw new Error(`the node ended before it said so:\n${this.rest.join('\n')}`);
      await new Promise<void>((resolve) => this.#wake.push(resolve));
    }
  }

  /** Sends a signal, and gives the exit code; null where the signal ended it. */
  async signal(name: NodeJS.Signals): Promise<number | null> {
    this.#child.kill(name);
    return this.#exited;
  }

  get pid(): number {
    return this.#child.pid!;
  }

  /** The exit code of a process that ends by itself. */
  get exited(): Promise<number | null> {
    return this.#exited;
  }
}
