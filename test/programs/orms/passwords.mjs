import argon2 from 'argon2';
import bcrypt from 'bcrypt';

const salt = '$2b$04$abcdefghijklmnopqrstuu';
for (const word of ['', 'pässwörd 🔑', 'a\0b', 'x'.repeat(300), Buffer.from('bytes'), '\ud800']) {
  const hash = await bcrypt.hash(word, salt);
  console.log(hash, bcrypt.compareSync(word, hash), await bcrypt.compare('other', hash));
}
console.log(bcrypt.getRounds(bcrypt.hashSync('a', 5)), (await bcrypt.genSalt(1, 'a')).slice(0, 7));
console.log(await bcrypt.compare('a', 'no hash'), await bcrypt.hash('a', 'no salt').catch(String));

for (const type of [0, 1, 2]) {
  const hash = await argon2.hash('word', { type, salt: Buffer.from(salt), memoryCost: 1_024 });
  console.log(hash, await argon2.verify(hash, 'word'), await argon2.verify(hash, 'other'));
}

const cheap = { salt: Buffer.from(salt), memoryCost: 1_024 };
console.log(await argon2.hash('word', { ...cheap, timeCost: '3' }).catch(String));
console.log(await argon2.hash('word', { ...cheap, secret: 'a text' }).catch(String));
