/** Prints an observation. */
export const report = (kind, data) => console.log(JSON.stringify({ kind, ...data }));
