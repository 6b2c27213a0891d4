import { crashSuite } from "./crash-suite.ts";

crashSuite({ images: 16, recoveryImages: 1, processImages: 4, followingImages: 3 }, 4_000, ["batches"]);
