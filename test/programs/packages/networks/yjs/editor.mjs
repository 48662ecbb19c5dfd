// Types thirty letters at random places of a shared text.
import { hash } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { WebSocket } from 'ws';
import { WebsocketProvider } from 'y-websocket';
import { Doc } from 'yjs';
import { report } from '../../report.mjs';

const options = { WebSocketPolyfill: WebSocket, disableBc: true };
const text = new WebsocketProvider('ws://relay-00:1234', 'notes', new Doc(), options).doc.getText();

setTimeout(() => report('result', { count: text.length, digest: hash('sha1', text.toString()) }), 100_000);
for (let edit = 0; edit < 30; edit += 1) {
  await sleep(Math.random() * 2_000);
  text.insert(Math.floor(Math.random() * text.length), edit.toString(36));
}
