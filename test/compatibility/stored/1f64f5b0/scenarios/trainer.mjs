/** A trainer of protocol 1. Its one weight moves half way to the mean of the labels. */
function answer({ call, arrays }, body) {
  if (call === 'initialize') return [{ tensors: [{ name: 'share', shape: [1] }] }, [0]];
  const share = body.readFloatLE(0);
  const [count] = arrays.find(({ name }) => name === 'y').shape;
  const labels = Array.from({ length: count }, (_, index) => body.readInt32LE(body.length - 4 * (count - index)));
  const mean = labels.reduce((sum, label) => sum + label) / count;
  const loss = Math.abs(mean - share);
  if (call === 'train') return [{ loss }, [(share + mean) / 2]];
  return [{ loss, accuracy: share < 0.5 ? 1 - mean : mean }, []];
}

process.stdout.write('{"orrery":1}\n');
let unread = Buffer.alloc(0);
for await (const chunk of process.stdin) {
  unread = Buffer.concat([unread, chunk]);
  const bodyAt = unread.indexOf('\n') + 1;
  if (bodyAt === 0) continue;
  const request = JSON.parse(unread.subarray(0, bodyAt));
  if (unread.length < bodyAt + (request.bytes ?? 0)) continue;
  const [reply, weights] = answer(request, unread.subarray(bodyAt));
  unread = Buffer.alloc(0);
  process.stdout.write(`${JSON.stringify({ id: request.id, bytes: 4 * weights.length, ...reply })}\n`);
  process.stdout.write(Buffer.from(new Float32Array(weights).buffer));
}
