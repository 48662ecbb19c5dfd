// Says twenty lines, which socket.io repeats until they are acknowledged. The first member stays with polling.
import { hash } from 'node:crypto';
import { hostname } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { io } from 'socket.io-client';
import { report } from '../../report.mjs';

const upgrade = hostname() !== 'member-00';
const socket = io('http://server-00', { upgrade, retries: 100, ackTimeout: 2_000, timeout: 3_000 });
const heard = new Set();
socket.on('disconnect', (reason) => console.log(reason));
socket.on('lines', (lines) => {
  for (const line of lines) heard.add(line);
});

setTimeout(() => report('result', { count: heard.size, digest: hash('sha1', [...heard].join()) }), 65_000);
for (let number = 0; number < 20; number += 1) {
  await sleep(1_000);
  socket.emit('say', `${hostname()} ${number}`);
}
