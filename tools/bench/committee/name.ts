/** The benchmark's name after `--only`. It stands apart so that a list of names loads no simulator. */
export const committeeName = 'committee';
