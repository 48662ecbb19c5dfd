/** Writes a file again and again, with synchronous calls. */
import { writeFileSync } from 'node:fs';

setInterval(() => {
  writeFileSync('time.txt', String(Date.now()));
  console.log('written');
}, 500);
