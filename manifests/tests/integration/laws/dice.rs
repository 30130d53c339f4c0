//! Makes decisions from bytes, so that simpler bytes lead to simpler decisions.

pub struct Dice<'b> {
    bytes: std::slice::Iter<'b, u8>,
}

impl<'b> Dice<'b> {
    pub fn new(bytes: &'b [u8]) -> Self {
        Self { bytes: bytes.iter() }
    }

    /// A number below `sides`, or 0 if no bytes are left.
    pub fn roll(&mut self, sides: usize) -> usize {
        self.bytes.next().map_or(0, |byte| *byte as usize % sides.max(1))
    }

    /// True once in `sides` rolls, and false if no bytes are left.
    pub fn rarely(&mut self, sides: usize) -> bool {
        self.roll(sides) == sides - 1
    }

    pub fn pick<'c, T>(&mut self, choices: &'c [T]) -> &'c T {
        &choices[self.roll(choices.len())]
    }

    pub fn is_used_up(&self) -> bool {
        self.bytes.len() == 0
    }
}
