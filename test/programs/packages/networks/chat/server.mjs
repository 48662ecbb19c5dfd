// A chat room of socket.io. It takes each line once, and gives the whole history to a member that connects.
import { Server } from 'socket.io';

const lines = new Set();
const server = new Server(80, { pingInterval: 2_000, pingTimeout: 2_000 });
server.on('connection', (socket) => {
  socket.emit('lines', [...lines]);
  socket.on('say', (line, answer) => {
    if (!lines.has(line)) server.emit('lines', [line]);
    lines.add(line);
    answer();
  });
});
