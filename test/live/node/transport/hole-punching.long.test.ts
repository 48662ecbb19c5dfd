/** A node on the open internet, and two behind routers of their own, neither of which can be dialed. */
import { spawn, type ChildProcess } from 'node:child_process';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { canRoute, namespaces, publicHost } from '../../../support/live/behind-routers.ts';

const program = join(import.meta.dirname, '../../../support/live/talking-node.ts');

/** One of the three nodes, and what it has said. */
class Talker {
  readonly lines: string[] = [];
  readonly process: ChildProcess;
  #wake = (): void => {};

  constructor(namespace: string, index: number) {
    const words = [process.execPath, program, String(index), `/ip4/${publicHost}/tcp/4001`];
    this.process = spawn('ip', ['netns', 'exec', namespace, ...words], { stdio: ['pipe', 'pipe', 'inherit'] });
    onTestFinished(() => void this.process.kill('SIGKILL'));
    let torn = '';
    this.process.stdout!.setEncoding('utf8').on('data', (text: string) => {
      const lines = (torn + text).split('\n');
      torn = lines.pop()!;
      this.lines.push(...lines);
      this.#wake();
    });
  }

  /** Has it greet the other one that nobody can dial. */
  greet(): void {
    this.process.stdin!.write('greet');
  }

  /** Resolves when a line was said, from the given one on. */
  async says(line: string, from = 0): Promise<void> {
    while (!this.lines.slice(from).includes(line)) await new Promise<void>((resolve) => (this.#wake = resolve));
  }
}

// Networks and routers take the right to make them, and nftables.
it.skipIf(!canRoute())('tells others its address on the open internet (needs root and nftables)', async () => {
  const node = new Talker(namespaces().open, 0);
  const told = 'addresses 1, connected 0, relayed 0';
  await node.says(told);
  expect(node.lines).toContain(told);
});

it.skipIf(!canRoute()).each([
  ['one has greeted the other', 1],
  ['both have greeted each other at once', 2],
])('meet through a relay, and go on without it, when %s (needs root and nftables)', async (_when, greetings) => {
  const { open, hidden } = namespaces();
  const relay = new Talker(open, 0);
  await relay.says('listening');
  const [first, second] = [new Talker(hidden[0], 1), new Talker(hidden[1], 2)];
  await Promise.all([first, second].map((node) => node.says('addresses 1, connected 1, relayed 0')));
  for (const node of [first, second].slice(0, greetings)) node.greet();
  await Promise.all([first, second].map((node) => node.says('addresses 1, connected 2, relayed 0')));
  relay.process.kill('SIGKILL');
  await Promise.all(
    [first, second].map(async (node) => {
      await node.says('down peer-00 reset');
      await node.says('heard', node.lines.length);
    }),
  );
  expect([first.lines, second.lines].flat().filter((line) => /^down peer-0[12]/u.test(line))).toEqual([]);
});
