/** A deployment with invitations whose commands and nodes all run in the test's process. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { runNode } from '../../../../src/live/service/run-node.ts';
import { orreryHere } from '../../../support/orrery-here.ts';
import { patiently } from '../../../support/patience.ts';
import { freeRange } from '../../../support/ports.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const hubsAndSites = `
name: greetings
roles: { hub: ./roles.ts, site: ./roles.ts }
nodes: { hub: 2, site: 2 }
expect: [{ sometimes: greeted }]
`;

export async function project(scenario: string = hubsAndSites, roles: string = 'roles.ts') {
  const folder = temporaryFolder();
  const at = (name: string): string => join(folder, name);
  writeFileSync(at('package.json'), '{ "type": "module" }');
  writeFileSync(at('net.yaml'), scenario);
  writeFileSync(at('roles.ts'), `export * from ${JSON.stringify(join(import.meta.dirname, roles))};`);
  const port = await freeRange(12);
  const ending = (code: number) => async (line: string) => {
    const { exitCode, stdout, stderr } = await orreryHere(line.split(' '), { folder });
    expect(exitCode, stderr).toBe(code);
    return stdout + stderr;
  };
  return {
    at,
    port,
    deploy: `deploy net.yaml --target systemd --port ${port} --out live`,
    read: (name: string): string => readFileSync(at(name), 'utf8'),
    done: ending(0),
    refused: ending(2),
    start: (place: string) => start(at(`${place}/node.yaml`)),
  };
}

/** `ended` gives how the node ended, or why it was refused. */
function start(config: string) {
  const stopping = new AbortController();
  const lines: string[] = [];
  let end: string | undefined;
  const ended = runNode({ config, environment: {}, signal: stopping.signal, write: (line) => lines.push(line) })
    .then(
      ({ how, words }) => how + words,
      (error: Error) => error.message,
    )
    .then((words) => (end = words));
  const stop = async (): Promise<void> => {
    stopping.abort();
    await ended;
  };
  onTestFinished(stop);
  const log = (): string => lines.join('\n');
  const says = async (words: string): Promise<void> => {
    await expect.poll(() => end !== undefined || log().includes(words), patiently).toBe(true);
    expect(log(), end).toContain(words);
  };
  return { ended, stop, says, log };
}
