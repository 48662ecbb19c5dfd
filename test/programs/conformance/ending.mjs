// A process whose loop never turns, with a `process.exit` of its own and an error at the top level.
process.exit = () => console.log('the replaced exit');
setImmediate(() => console.log('an immediate that keeps nothing alive')).unref();
process.on('uncaughtException', ({ message }, origin) => console.log(message, origin));
process.on('beforeExit', (code) => console.log('beforeExit', code));
process.on('exit', (code) => {
  console.log('exit', code);
  process.nextTick(() => console.log('a tick after the exit'));
  void Promise.resolve().then(() => console.log('a microtask after the exit'));
});
throw new Error('at the top level');
