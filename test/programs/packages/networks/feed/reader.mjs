// Reads the entries in order. It gives a connection up after two silent seconds, and goes on with another.
import assert from 'node:assert';
import { setTimeout as sleep } from 'node:timers/promises';
import { WebSocket } from 'ws';
import { report } from '../../report.mjs';

let count = 0;
function read() {
  const socket = new WebSocket(`ws://source-00/${count}`);
  const silence = setTimeout(() => socket.terminate(), 2_000);
  socket.on('error', ({ message }) => console.log(message));
  socket.on('message', (entry) => {
    assert.equal(String(entry), `${count} `.repeat(2_000));
    count += 1;
    silence.refresh();
  });
  return new Promise((resolve) => socket.on('close', () => resolve(clearTimeout(silence))));
}

for (;;) {
  await read();
  if (count === 100) break;
  await sleep(500);
}
report('result', { count });
