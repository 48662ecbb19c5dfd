/** Two transactions read a number and write the next one. No client library is used, since its version would be pinned. */
import { once } from 'node:events';
import { connect } from 'node:net';

function withLength(text) {
  const bytes = Buffer.from(`\0\0\0\0${text}\0`);
  bytes.writeInt32BE(bytes.length);
  return bytes;
}

/** Sends a message, and gives all that arrives until the server is ready again. */
async function exchange(socket, message) {
  socket.write(message);
  let answer = '';
  while (!answer.slice(0, -1).endsWith('Z\0\0\0\x05')) answer += (await once(socket, 'data'))[0].toString('latin1');
  return answer;
}

async function increment() {
  const socket = connect(5432, 'postgres');
  const query = (sql) => exchange(socket, Buffer.concat([Buffer.from('Q'), withLength(sql)]));
  await exchange(socket, withLength('\0\x03\0\0user\0app\0database\0app\0'));
  await query('BEGIN');
  const read = Number(/n=(\d+)/u.exec(await query("SELECT 'n=' || n FROM tally"))[1]);
  await query(`UPDATE tally SET n = ${read + 1}`);
  await query('COMMIT');
  console.log(JSON.stringify({ kind: 'incremented', read }));
  socket.end();
}

setTimeout(() => Promise.all([increment(), increment()]), 1000);
