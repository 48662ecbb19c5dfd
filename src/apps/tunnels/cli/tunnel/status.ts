/**
 * `orrery tunnel status`, and the loopback server that answers it. Port and token lie in the end's state folder, as a
 * peer's do.
 */
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { printableJson } from '../../../../kernel/text/plain-words.ts';
import { livingOwner } from '../../../../live/node/storage/lock.ts';
import { bearerOf, callerByToken, type Caller, type GatingOptions } from '../../../../platform/http/gated-server.ts';
import { serveReplies, type Reply } from '../../../../platform/http/serving.ts';
import { shellWord } from '../../../../platform/user-shell.ts';
import { version } from '../../../../platform/version.ts';
import { describeObstacle } from '../../../../protocols/tunnels/tunnel/redundancy.ts';
import type { Terminal } from '../../../../terminal/terminal.ts';
import { resultLines } from '../../../peers/cli/result-lines.ts';
import { readControl, removeControl, writeControl } from '../../../peers/folder.ts';
import type { ClientView } from '../../client.ts';
import { fileAt, stateFolderOf } from '../../configuration.ts';
import type { ServerView } from '../../server.ts';
import type { JsonFlags } from './commands.ts';

export type View = ClientView | ServerView;

const timeoutMs = 5_000;
/** As for `orrery peer`. */
const unavailableExitCode = 4;

/** Returns the function that stops the server. */
export async function serveStatus(
  folder: string,
  view: () => Promise<View>,
  gating?: GatingOptions,
): Promise<() => void> {
  const token = randomBytes(32).toString('hex');
  const callerOf = (request: IncomingMessage): Caller => callerByToken(bearerOf(request), token);
  const replyTo = async (request: IncomingMessage): Promise<Reply> => {
    if (callerOf(request) !== 'owner') return { status: 401, headers: { Connection: 'close' } };
    const current = await view().catch(() => undefined);
    if (current === undefined) return { status: 503 };
    const body = JSON.stringify({ ...current, orrery: version() });
    return { status: 200, headers: { 'Content-Length': Buffer.byteLength(body) }, body };
  };
  const service = { limits: { receiveMs: timeoutMs }, callerOf, replyTo };
  const { port, close } = await serveReplies(service, { host: '127.0.0.1', port: 0, gating });
  try {
    writeControl(folder, { port, token });
  } catch (error) {
    await close();
    throw error;
  }
  return () => {
    void close();
    removeControl(folder);
  };
}

/** Asks one end of a tunnel for its status. Returns undefined if that end does not run. */
export async function askStatus(path: string): Promise<View | undefined> {
  const folder = stateFolderOf(fileAt(path));
  // A killed end leaves its file behind, and another program may have its port by now.
  const control = livingOwner(folder) && readControl(folder);
  if (control === undefined) return undefined;
  const asking = { headers: { authorization: `Bearer ${control.token}` }, signal: AbortSignal.timeout(timeoutMs) };
  return fetch(`http://127.0.0.1:${control.port}/`, asking)
    .then((answer) => answer.json() as Promise<View>)
    .catch(() => undefined);
}

/** Long texts follow the table, which they would make too wide. */
function linesOf(view: View): string[] {
  const notes = view.routes.flatMap((route) => [
    `${route.name}: ${route.label}`,
    ...('problem' in route && route.problem !== null ? [`${route.name}: ${route.problem}`] : []),
  ]);
  if (view.end === 'client' && view.redundancy !== undefined && view.redundancy !== 'on') {
    notes.push(describeObstacle(view.redundancy));
  }
  const routes =
    view.end === 'server'
      ? view.routes.map(({ label: _label, ...route }) => route)
      : view.routes.map(({ name, address, state, rttUs, failures, bytes }) => ({
          name,
          address,
          state,
          rttMs: rttUs === null ? null : rttUs / 1_000,
          failures,
          bytes,
        }));
  return resultLines({ ...view, routes, notes });
}

function absenceWords(path: string): string {
  const isEnd = (folder: string): boolean => existsSync(fileAt(folder));
  const ends = isEnd(path) ? [] : ['client', 'server'].map((end) => join(path, end)).filter(isEnd);
  if (ends.length === 0) {
    return `nothing is running in ${shellWord(path)}: start it with "orrery tunnel connect" or "orrery tunnel serve"`;
  }
  return `${shellWord(path)} is not one end of a tunnel: name ${ends.map((end) => shellWord(end)).join(' or ')}`;
}

export async function status(path: string, { json }: JsonFlags, terminal: Terminal): Promise<number> {
  const view = await askStatus(path);
  if (view === undefined) {
    const message = absenceWords(path);
    terminal.words(`orrery: ${message}`);
    if (json === true) terminal.result(printableJson({ error: 'unavailable', message }));
    return unavailableExitCode;
  }
  for (const line of json === true ? [printableJson(view)] : linesOf(view)) terminal.result(line);
  return 0;
}
