// Embeddings without a model. The first word of a text is its topic, and picks a direction. Each
// further word leads away from it.
import { createHash } from "node:crypto";

export const DIMENSIONS = 65;
const WORD = 0.25;

function embed(text) {
  const [topic, ...moreWords] = text.split(" ");
  const direction = [...createHash("sha512").update(topic).digest()].map((byte) => byte - 127.5);
  const length = Math.hypot(...direction);
  return [...direction.map((each) => each / length), WORD * moreWords.length];
}

export const embeddings = {
  embedQuery: async (text) => embed(text),
  embedDocuments: async (texts) => texts.map(embed),
};

// Between a topic and the same topic with so many more words.
export const cosineDistance = (words) => 1 - 1 / Math.hypot(1, WORD * words);
export const l2Distance = (words) => (WORD * words) ** 2;
