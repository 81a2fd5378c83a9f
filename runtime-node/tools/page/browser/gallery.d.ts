/** The build makes this module from the examples of the gallery. An ambient module cannot import the type `GalleryBug`. */
declare module 'wavetank:gallery' {
  export const GALLERY: readonly unknown[];
}
