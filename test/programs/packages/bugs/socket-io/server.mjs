// Answers each call after 300 ms, so in the order of the calls.
import { createServer } from 'node:http';
import { Server } from 'socket.io';
import { report } from '../../report.mjs';

const { ADDRESS = '0.0.0.0', PORT = 3000 } = process.env;
const http = createServer().listen(Number(PORT), ADDRESS, () => report('listening', { port: http.address().port }));
new Server(http).on('connection', (socket) => socket.on('call', (answer) => setTimeout(answer, 300)));
