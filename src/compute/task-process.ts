/**
 * The process that computes tasks with a module of a packed program; kernel/user-code/packed-tasks.ts is the other
 * side. It runs in the folder of that program's files, and frames its messages as a trainer does.
 */

import { resolve, sep } from 'node:path';
import { decode, encode } from '../kernel/codec.ts';
import { BlobStore } from '../kernel/storage/blobs.ts';
import { registerModule, type OwnModule } from '../kernel/user-code/modules.ts';
import type { PackedTaskReply, PackedTaskRequest } from '../kernel/user-code/packed-tasks.ts';
import { headLine, lineEnd, parseHead } from '../kernel/user-code/programs.ts';
import { sha256Node } from '../platform/sha256.ts';
import { importModules } from '../scenario/roles/role-files.ts';
import { startBackends } from './backends.ts';
import { runTask } from './inline-runner.ts';
import { ThreadTasks } from './thread-tasks.ts';

const writeReply = process.stdout.write.bind(process.stdout);
// Standard output carries the replies, so what the module prints goes to standard error.
process.stdout.write = process.stderr.write.bind(process.stderr);

const modules = new Map<string, OwnModule>();
let tasks: ThreadTasks | undefined;

/** Gives what is wrong with the module, if anything is. */
async function importModule({ path, digest }: PackedTaskRequest['module']): Promise<string | undefined> {
  const name = `./${path}`;
  const failed = await importModules([{ name, path: resolve(path) }], modules);
  if (failed !== undefined) return `${path} ${failed.wrong.replaceAll(process.cwd() + sep, '')}`;
  registerModule(path, digest, modules.get(name)!.exports);
  return undefined;
}

async function compute({ role, task, input, module, blobs }: PackedTaskRequest): Promise<PackedTaskReply> {
  const refused = await importModule(module);
  if (refused !== undefined) return { refused };

  await startBackends();
  tasks ??= new ThreadTasks({ roleFiles: [], roleNames: [role] });
  const store = new BlobStore(sha256Node);
  for (const bytes of Object.values(blobs)) store.put(new Uint8Array(bytes));
  const written: Uint8Array[] = [];
  const answer = runTask(await tasks.find(task), input, {
    get: (ref) => store.get(ref),
    put(bytes) {
      written.push(bytes);
      return store.put(bytes);
    },
  });
  return 'refused' in answer ? answer : { result: answer.result, blobs: written };
}

/** Yields each request of standard input. The caller sends the next one only after the reply. */
async function* readRequests(): AsyncGenerator<{ readonly id: unknown; readonly body: Uint8Array }> {
  let chunks: Buffer[] = [];
  let received = 0;
  let expected: { readonly id: unknown; readonly bodyStart: number; readonly end: number } | undefined;
  for await (const chunk of process.stdin as AsyncIterable<Buffer>) {
    chunks.push(chunk);
    received += chunk.length;
    if (expected === undefined && chunk.includes(lineEnd)) {
      const start = Buffer.concat(chunks);
      const bodyStart = start.indexOf(lineEnd) + 1;
      const { id, bytes } = parseHead(start.subarray(0, bodyStart))!;
      expected = { id, bodyStart, end: bodyStart + Number(bytes) };
    }
    if (expected === undefined || received < expected.end) continue;
    yield { id: expected.id, body: Buffer.concat(chunks).subarray(expected.bodyStart) };
    chunks = [];
    received = 0;
    expected = undefined;
  }
}

writeReply(headLine({ orrery: 1 }));
for await (const { id, body } of readRequests()) {
  const reply = encode(await compute(decode(body) as PackedTaskRequest));
  writeReply(headLine({ id, bytes: reply.length }));
  writeReply(reply);
}
// The module may have left a timer.
process.exit(0);
