/** Signals to a command: one that is sent twice at once interrupts, and only a later one ends the process. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { temporaryFolder } from '../support/temporary-folder.ts';

const terminal = JSON.stringify(fileURLToPath(new URL('../../src/terminal/terminal.ts', import.meta.url)));

/**
 * Is busy once it was interrupted, for longer than two signals of one kind may lie apart, and until the second one was
 * sent.
 */
const program = `
import { existsSync, writeSync } from 'node:fs';
import { processTerminal } from ${terminal};
const { interrupted } = processTerminal();
interrupted.addEventListener('abort', () => {
  writeSync(1, 'interrupted');
  const fromMs = performance.now();
  while (!existsSync('sent') || performance.now() - fromMs < 400);
  // A turn of the loop later than the last that may pass a signal over, however slow the machine is.
  setTimeout(() => setTimeout(() => writeSync(1, 'saved'), 10), 1_000);
});
setInterval(() => {}, 1_000);
writeSync(1, 'ready');
`;

it.skipIf(process.platform === 'win32').each(['SIGINT', 'SIGTERM'] as const)(
  '%s (needs a POSIX system)',
  async (signal) => {
    const folder = temporaryFolder();
    writeFileSync(join(folder, 'program.mts'), program);
    const child = spawn(process.execPath, ['program.mts'], { cwd: folder, stdio: ['ignore', 'pipe', 'inherit'] });
    const end = once(child, 'exit');
    const heard: string[] = [];
    for await (const bytes of child.stdout) {
      heard.push(String(bytes));
      child.kill(signal);
      if (heard.length === 2) writeFileSync(join(folder, 'sent'), '');
    }
    expect(heard).toEqual(['ready', 'interrupted', 'saved']);
    expect(await end).toEqual([null, signal]);
  },
);
