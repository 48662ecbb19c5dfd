// Streams a hundred compressed entries with ws, from the one that a reader asks for.
import { setTimeout as sleep } from 'node:timers/promises';
import { WebSocketServer } from 'ws';

new WebSocketServer({ port: 80, perMessageDeflate: true }).on('connection', async (socket, { url }) => {
  socket.on('error', ({ code }) => console.log(code));
  for (let number = Number(url.slice(1)); number < 100 && socket.readyState === socket.OPEN; number += 1) {
    socket.send(`${number} `.repeat(2_000));
    await sleep(200);
  }
  socket.close();
});
