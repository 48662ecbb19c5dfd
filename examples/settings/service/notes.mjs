// A service that keeps numbered notes, each in a file, for users who log in. Its argument is the port.
import { randomUUID } from 'node:crypto';
import { closeSync, existsSync, fsyncSync, openSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';

const passwords = new Map(Object.entries(JSON.parse(readFileSync(new URL('users.json', import.meta.url), 'utf8'))));
const tokens = new Set();

function flush(path) {
  const file = openSync(path, 'r');
  fsyncSync(file);
  closeSync(file);
}

function readNote(number) {
  return existsSync(`note-${number}`) ? readFileSync(`note-${number}`, 'utf8') : '';
}

/** Replaces a note in one step, so that a crash leaves the old text or the new one. */
function saveNote(number, text) {
  writeFileSync('draft', text);
  flush('draft');
  renameSync('draft', `note-${number}`);
  flush('.');
}

/** Returns the status and the body of the answer. */
function answer({ method, url, headers }, body) {
  if (url === '/users') {
    if (passwords.has(body.name)) return [409];
    passwords.set(body.name, body.password);
    return [201];
  }
  if (url === '/login') {
    if (passwords.get(body.name) !== body.password) return [401];
    const token = randomUUID();
    tokens.add(token);
    return [200, { token }];
  }
  if (!tokens.has(headers.authorization)) return [401];

  const number = /^\/notes\/(\d+)$/u.exec(url)?.[1];
  if (number === undefined) return [200, { ok: false }];
  if (method === 'GET') return [200, { text: readNote(number) }];
  if (method === 'PATCH' && readNote(number) !== body.from) return [412];
  saveNote(number, body.text);
  // A report that fails is dropped, so that a save does not depend on it.
  fetch(`http://audit.internal:4000/${number}`, { method: 'POST' }).catch(() => {});
  return [204];
}

createServer(async (request, response) => {
  const body = await json(request).catch(() => ({}));
  const [status, content = {}] = answer(request, body);
  response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(content));
}).listen(Number(process.argv[2]));
